/** The options of one core: those of its peer, and what earlier cores have left. */

import { noStamp } from '../../protocol/model/clock.ts';
import type { Incarnation } from '../../protocol/model/ids.ts';
import type { NodeOptions } from '../../protocol/model/options.ts';
import type { DriverEvents } from './driver-events.ts';
import type { PeerContext } from './peer-context.ts';

export function nodeOptionsOf(
  { durable, options }: PeerContext,
  incarnation: Incarnation,
  { entry, kept }: Pick<DriverEvents, 'entry' | 'kept'>,
): NodeOptions {
  const { id, mesh, prepareTimeoutMs, deadlockProbeMs, maxClockAheadMs, limits } = options;
  const { mark: durableMark, oldLeaseMs, setBackFrom } = durable;
  return {
    ...mesh,
    ...{ id, incarnation, prepareTimeoutMs, deadlockProbeMs, maxClockAheadMs, limits, durableMark },
    // A founder has no other voter to recover from. It has merged the clocks of all reports.
    ...(setBackFrom !== undefined && entry === undefined && { setBackFrom }),
    ...(oldLeaseMs !== undefined && { oldLeaseMs }),
    ...(kept !== undefined && { kept }),
    ...(options.discovery !== null && { discovery: entry ?? { clock: noStamp, isFounder: false } }),
  };
}
