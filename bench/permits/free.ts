/**
 * The processor time of a free permit and of a free lock, in all processes of a mesh together.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { shared } from '../measures/contention.ts';
import { freshPrefix } from '../measures/span.ts';
import type { Running } from '../running.ts';
import { clientAt, peersOf } from '../scale/meshes.ts';

/** One call after the other from one peer, or a call for each permit at once from three peers. */
export type Pattern = 'series' | 'burst';

export interface FreeLoad {
  readonly pattern: Pattern;
  readonly permits: number;
}

/** Microseconds of processor time for an acquire and its release. */
export interface FreeCost {
  readonly permitUs: number;
  readonly lockUs: number;
}

/**
 * `orders` is the control: it receives the same commands, but makes no calls. Its CPU time is
 * subtracted, because the command overhead would pull the ratio for a small burst toward 1.
 */
type Side = 'permit' | 'lock' | 'orders';

export interface FreeTimes {
  readonly forMs: number;
  /** The least number of calls of one side before the next side runs. */
  readonly callsPerSlice: number;
}

/** Until the voters have handled the last releases. */
const settleMs = 2;

/** The sides alternate until `forMs` is over. Each side runs at least once. */
export async function measureFree(
  mesh: Running,
  load: FreeLoad,
  { forMs, callsPerSlice }: FreeTimes,
): Promise<FreeCost> {
  const sides: Side[] = ['permit', 'orders', 'lock'];
  const seconds = { permit: 0, lock: 0, orders: 0 };
  const untilMs = performance.now() + forMs;
  let calls = 0;
  let before = await cpuSecondsOf(mesh);
  do {
    for (const side of sides) {
      const count = await slices[load.pattern](mesh, side, {
        permits: load.permits,
        callsMin: callsPerSlice,
      });
      await sleep(settleMs);
      const after = await cpuSecondsOf(mesh);
      seconds[side] += after - before;
      before = after;
      if (side === 'permit') calls += count;
    }
    sides.reverse();
  } while (performance.now() < untilMs);
  const usOf = (side: Side): number => (1e6 * (seconds[side] - seconds.orders)) / calls;
  return { permitUs: usOf('permit'), lockUs: usOf('lock') };
}

/** Runs one side for a moment. Returns the number of calls. */
type Slice = (
  mesh: Running,
  side: Side,
  size: { readonly permits: number; readonly callsMin: number },
) => Promise<number>;

const slices: Readonly<Record<Pattern, Slice>> = {
  series: async (mesh, side, { permits, callsMin }) => {
    const wanted = { key: freshPrefix(), permits: side === 'permit' ? permits : null };
    const count = side === 'orders' ? 0 : callsMin;
    await clientAt(mesh, 0).call('series', { ...wanted, count });
    return count;
  },
  burst: async (mesh, side, { permits, callsMin }) => {
    const shares = shared(permits, mesh.clients.length).filter((share) => share > 0);
    let calls = 0;
    while (calls < callsMin) {
      const wanted = { key: freshPrefix(), permits: side === 'permit' ? permits : null };
      const counts = shares.map((share) => (side === 'orders' ? 0 : share));
      await Promise.all(
        counts.map((count, at) => clientAt(mesh, at).call('burst', { ...wanted, count })),
      );
      await Promise.all(counts.map((_, at) => clientAt(mesh, at).call('letGo', null)));
      calls += permits;
    }
    return calls;
  },
};

/** The processes report it, because /proc counts only hundredths of a second. */
async function cpuSecondsOf(mesh: Running): Promise<number> {
  const each = await Promise.all(peersOf(mesh).map((peer) => peer.call('cpu', null)));
  return each.reduce((sum, seconds) => sum + seconds, 0);
}
