/** Test helpers for one election on three peers. */

import type { Election } from '../../../src/peer/api/election.ts';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { urlOf } from '../../support/manual-network.ts';
import { meshOfThree, type World } from '../../support/world.ts';

/** Leads until the signal aborts, and then keeps the work running until `after` resolves. */
export function lead(
  election: Election,
  after: Promise<void> = Promise.resolve(),
): Promise<unknown> {
  const run = election.run(
    ({ signal }) =>
      new Promise((_, reject) => {
        signal.addEventListener('abort', () => void after.then(() => reject(signal.reason)));
      }),
  );
  return run.catch((error: unknown) => error);
}

/** Three peers in the same election, and the leader values that each peer has received. */
export async function three(): Promise<{
  world: World;
  peers: readonly MeshPeer[];
  elections: readonly [Election, Election, Election];
  told: (string | null)[][];
}> {
  const { world, peers } = await meshOfThree();
  const [a, b, c] = peers.map((peer) => peer.elect('chief', { value: urlOf(peer.id) }));
  if (!a || !b || !c) throw new Error('There are three');
  const told = [a, b, c].map((election) => {
    const all: (string | null)[] = [];
    election.on('change', (leader) => all.push(leader?.value ?? null));
    return all;
  });
  await world.settle();
  return { world, peers, elections: [a, b, c], told };
}

export function valuesOf(elections: readonly Election[]): (string | undefined)[] {
  return elections.map(({ current }) => current?.value);
}
