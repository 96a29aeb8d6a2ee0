/** The options of one core: those of its peer, and what earlier cores have left. */

import { noStamp } from '../../protocol/model/clock.ts';
import type { Incarnation } from '../../protocol/model/ids.ts';
import type { FixedIdsOptions, NodeOptions } from '../../protocol/model/options.ts';
import { addressBytesMax } from '../../protocol/wire/state.ts';
import type { ResolvedOptions } from '../options/resolve-options.ts';
import type { DriverEvents } from './driver-events.ts';
import type { PeerContext } from './peer-context.ts';

export function nodeOptionsOf(
  { durable, mesh: { hasFixedIds }, options }: PeerContext,
  incarnation: Incarnation,
  { entry, kept = hasFixedIds ? durable.kept : undefined }: Pick<DriverEvents, 'entry' | 'kept'>,
): NodeOptions {
  const { id, mesh, prepareTimeoutMs, deadlockProbeMs, maxClockAheadMs, limits } = options;
  const { mark: durableMark, setBackFrom } = durable;
  return {
    ...mesh,
    ...{ id, incarnation, prepareTimeoutMs, deadlockProbeMs, maxClockAheadMs, limits, durableMark },
    // A founder has no other voter to recover from. It has merged the clocks of all reports.
    ...(setBackFrom !== undefined && entry === undefined && { setBackFrom }),
    ...(hasFixedIds && { fixedIds: fixedIdsOf(options) }),
    ...(kept !== undefined && { kept }),
    ...(options.discovery !== null && { discovery: entry ?? { clock: noStamp, isFounder: false } }),
  };
}

function fixedIdsOf({ addresses, id, listen, mesh, ownUrl }: ResolvedOptions): FixedIdsOptions {
  // Only other peers dial a voter's own url, and they cannot use one that means "this machine".
  const isOwnUsable = !meansThisMachine(ownUrl) || [...addresses.values()].every(meansThisMachine);
  const urls = mesh.voters.map((voter) => addresses.get(voter) ?? (isOwnUsable ? ownUrl : ''));
  // A peer without `id` and `voters` listens for observers, and expects no other voter (rule 16.6).
  const listens = listen !== null && (id !== 'local' || ownUrl !== '');
  return { addresses: urls.map((url) => (isShareable(url) ? url : '')), listens };
}

/** Unlike `isLoopback`, this takes a url, and is true for `0.0.0.0` and `[::]`, too. */
function meansThisMachine(url: string): boolean {
  return /^wss?:\/\/(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\])(?![\w.-])/i.test(url);
}

/** A password or a token in a url must reach no other peer, trace or state file. */
function isShareable(url: string): boolean {
  return !/[@?]/.test(url) && Buffer.byteLength(url) <= addressBytesMax;
}
