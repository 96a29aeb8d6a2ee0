/**
 * Warns before a peer's TLS certificate expires. Open connections outlive their certificates, so
 * the first symptom would otherwise be an outage during the next deploy.
 */

import { describeExpiry } from '../api/certificate-text.ts';
import type { Warnings } from '../events/warnings.ts';
import { isoOf } from '../runtime/iso-time.ts';
import type { Runtime, Timer } from '../runtime/runtime.ts';
import type { OwnCertificate } from '../runtime/transport.ts';

const dayMs = 86_400_000;
const noticeMs = 14 * dayMs;

/** A certificate with a shorter lifetime is almost certainly renewed automatically. */
const shortLifetimeMs = 84 * dayMs;

/**
 * The final part of its lifetime in which a short-lived certificate counts as expiring. Most tools
 * renew when a third or a half remains, but Vault Agent may wait until 7% remains.
 */
const noticeFraction = 1 / 16;

/** The peer polls, because neither a shared server's renewal nor a clock change has an event. */
const checkIntervalMs = 60_000;

/** Returns the first certificate to expire among those whose renewal is overdue. */
export function expiringCertificateOf(runtime: Runtime): OwnCertificate | undefined {
  const overdue = runtime.transport.certificates?.list().filter(({ issuedAt, expiresAt }) => {
    const lifetimeMs = expiresAt - issuedAt;
    const leftMsMin = lifetimeMs < shortLifetimeMs ? lifetimeMs * noticeFraction : noticeMs;
    return expiresAt - runtime.wall() <= leftMsMin;
  });
  return overdue?.sort((one, other) => one.expiresAt - other.expiresAt)[0];
}

/** Warns of each expiring certificate once a day, and again as soon as it has expired. */
export function watchCertificates(runtime: Runtime, warnings: Warnings): Timer | undefined {
  if (runtime.transport.certificates === undefined) return undefined;
  let last = { message: '', at: 0 };
  const check = (): void => {
    const certificate = expiringCertificateOf(runtime);
    if (certificate === undefined) return;
    const { what, why, mend } = describeExpiry({
      ...certificate,
      time: isoOf(certificate.expiresAt),
      hasExpired: certificate.expiresAt < runtime.wall(),
    });
    const message = `${what} ${why} ${mend}`;
    if (message === last.message && runtime.monotonic() - last.at < dayMs) return;
    last = { message, at: runtime.monotonic() };
    warnings.warn({ type: 'certificate-expiry', message });
  };
  check();
  return runtime.collector?.repeat(checkIntervalMs, check);
}
