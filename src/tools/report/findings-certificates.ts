/** Reports TLS certificates that have expired, or will expire soon. */

import { describeExpiry } from '../../peer/api/certificate-text.ts';
import type { MeshReport } from '../observer/report.ts';
import { type Finding, formatPeers, reportingPeers } from './findings-model.ts';

/** Returns one finding per certificate, because all instances often share one. */
export function certificateFindingsOf(report: MeshReport): Finding[] {
  const all = reportingPeers(report).flatMap(({ id, report: { expiringCertificate } }) => {
    if (expiringCertificate === undefined) return [];
    const { option, expiresAt, ca } = expiringCertificate;
    return { id, option, expiresAt, ca, key: `${option} ${expiresAt} ${ca}` };
  });
  return all.flatMap(({ id, option, expiresAt, ca, key }) => {
    const ids = all.filter((it) => it.key === key).map((it) => it.id);
    if (id !== ids[0]) return [];
    const hasExpired = expiresAt < report.at;
    const time = new Date(expiresAt).toISOString();
    const text = describeExpiry({ option, ca, time, hasExpired, peers: formatPeers(ids) });
    return { code: 'certificate-expiry', peer: id, urgent: hasExpired, ...text };
  });
}
