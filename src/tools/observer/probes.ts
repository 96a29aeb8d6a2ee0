/**
 * Tests each voter's URL with a new connection. An existing link cannot reveal a port that is
 * blocked in one direction, because either side may have dialed it.
 */

import { Dial } from '../../peer/connections/dial.ts';
import { redactUrl } from '../../peer/options/voter-url.ts';
import type { PeerParts } from '../../peer/peer-parts.ts';
import type { ProbeReport } from './report.ts';

export function probeVoters(parts: PeerParts, timeoutMs: number): Promise<readonly ProbeReport[]> {
  const { mesh, options, runtime } = parts;
  const others = [...mesh.addresses].filter(([id, url]) => id !== options.id && url !== '');
  return Promise.all(
    others.map(async ([voter, url]) => {
      const dial = new Dial(url, { runtime, secrets: options.secrets, timeoutMs });
      const error = await dial.probe(voter);
      const fault = error
        ? { code: error.code, reason: error.message, facts: error.facts }
        : { code: null, reason: null };
      return { voter, url: redactUrl(url), ...fault, answeredAs: dial.peer };
    }),
  );
}
