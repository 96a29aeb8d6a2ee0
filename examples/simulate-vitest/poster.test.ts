/**
 * A simulation written as a Vitest test, in which the lock holder posts prices to a board. With
 * `POSTER=careless`, the poster does not check its lock or use fencing, and the test catches the
 * bug.
 */

import { env } from 'node:process';
import { type SimProcess, swarm } from 'lockmesh/sim';
import { simTest } from 'lockmesh/sim/vitest';
import { expect } from 'vitest';

/** An external service. It rejects a post whose `fence` is lower than the latest token. */
class Board {
  readonly tokens: number[] = [];

  post(token: number, fence?: number): void {
    if (fence !== undefined && fence < (this.tokens.at(-1) ?? 0)) throw new Error('Too old');
    this.tokens.push(token);
  }
}

/** The service under test. It posts ten prices and then releases the lock. */
async function postPrices({ peer, request, sleep }: SimProcess, board: Board): Promise<void> {
  await using lock = await peer.acquire('poster');
  for (let price = 0; price < 10; price += 1) {
    if (env.POSTER === 'careless') await request(() => board.post(lock.token));
    else {
      lock.throwIfLost();
      await request(() => board.post(lock.token, lock.token));
    }
    await sleep(100);
  }
}

const options = { nodes: 3, seeds: 10, peer: { lease: 1_000 }, faults: swarm({ for: 20_000 }) };

simTest('an old holder never posts after a newer one', options, async (sim) => {
  const board = new Board();
  for (const node of sim.nodes) {
    void node.run(async (process) => {
      for (;;) await postPrices(process, board).catch(() => process.sleep(100));
    });
  }
  await sim.sleep(25_000);
  await expect(sim).toConvergeWithin(10_000);
  expect(board.tokens.length).toBeGreaterThan(10);
  expect(board.tokens).toEqual(board.tokens.toSorted((one, other) => one - other));
});
