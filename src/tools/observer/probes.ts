/**
 * Tests the url of each voter with a new connection. A link cannot show a port that is closed one
 * way, because either side may have dialled it.
 */

import { Dial, DialError } from '../../peer/connections/dial.ts';
import { redactUrl } from '../../peer/options/voter-url.ts';
import type { PeerParts } from '../../peer/peer-parts.ts';
import type { ProbeReport } from './report.ts';

export function probeVoters(parts: PeerParts, timeoutMs: number): Promise<readonly ProbeReport[]> {
  const { mesh, options, runtime } = parts;
  const others = [...mesh.addresses].filter(([id, url]) => id !== options.id && url !== '');
  return Promise.all(
    others.map(async ([voter, url]) => {
      const dial = new Dial(url, { runtime, secrets: options.secrets, timeoutMs });
      return { voter, url: redactUrl(url), ...(await faultOf(dial, voter)), answeredAs: dial.peer };
    }),
  );
}

async function faultOf(
  dial: Dial,
  voter: string,
): Promise<Pick<ProbeReport, 'code' | 'reason' | 'facts'>> {
  const outcome = await dial.greet().catch((error: unknown) => error);
  dial.connection.destroy('The probe has ended');
  if (dial.peer !== null && dial.peer !== voter) {
    const detail = `${dial.peer} answered instead of ${voter}`;
    return { code: 'wrong-peer', reason: detail, facts: { detail } };
  }
  if (typeof outcome === 'boolean') return { code: null, reason: null };
  if (!(outcome instanceof DialError)) throw outcome;
  return { code: outcome.code, reason: outcome.message, facts: outcome.facts };
}
