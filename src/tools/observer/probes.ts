/**
 * Tests the url of each voter with a new connection. A link cannot show a port that is closed one
 * way, because either side may have dialled it.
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
