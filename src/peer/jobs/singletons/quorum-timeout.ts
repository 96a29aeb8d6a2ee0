/** Decides when a singleton call stops waiting for a quorum (rule 15.36). */

import type { PeerContext } from '../../driver/peer-context.ts';
import type { JobCall } from './job-call.ts';

export function hasTimedOut(context: PeerContext, call: JobCall): boolean {
  const waitedMs = context.runtime.monotonic() - call.start.at;
  return waitedMs > Math.max(context.mesh.options.leaseMs, call.longWaitMs());
}
