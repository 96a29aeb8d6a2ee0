/** Calls a singleton without a due time, at given times on given peers. */

import type { Peer } from '../../../src/peer/api/peer.ts';
import type { World } from '../../support/world.ts';

/**
 * Plays steps such as `a0 b20`: a peer, and the second at which it calls the job. `+b5` creates the
 * singleton without calling it, which otherwise happens at the peer's first call. `#b5` passes a
 * new string ID.
 *
 * @param perOf returns the `per` option, which must be `'fire'` for a peer of 0.9.0
 * @returns the calls that ran the work
 */
export async function play(
  world: World,
  peers: readonly Peer[],
  steps: string,
  perOf: (peer: Peer) => number | string = () => 60_000,
): Promise<string> {
  const startedAt = world.now;
  const jobs = new Map<Peer, (id?: string) => Promise<unknown>>();
  const runs: string[] = [];
  for (const step of steps.split(' ')) {
    const [, isCreation, hasId, id, second] = /^(\+?)(#?)(\w)(.+)$/.exec(step) ?? [];
    const peer = peers.find((it) => it.id === id) as Peer;
    await world.advance(startedAt + 1_000 * Number(second) - world.now);
    if (isCreation) jobs.delete(peer);
    const job = jobs.getOrInsertComputed(peer, () =>
      peer.singleton('job', () => true, { per: perOf(peer) }),
    );
    if (!isCreation && (await world.run(job(hasId ? step : undefined)))) runs.push(step);
  }
  return runs.join(' ');
}
