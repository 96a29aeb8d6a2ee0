/**
 * Adopted locks count toward no limit, and many of them do not stall a voter (rule 13.25). The
 * cases do not use Vitest, so that the mutation runner can run them too.
 */

import { equal, ok, rejects } from 'node:assert/strict';
import type { PeerLimits } from '../../../src/peer/index.ts';
import { failureIn } from '../../search/mutation/search.ts';
import { runSim, type Sim, type SimNode } from '../../support/rule-checks/with-rules.ts';
import { sizesOf } from '../../support/sim-internals.ts';

interface Crash {
  readonly sim: Sim;
  readonly voters: readonly SimNode[];
  readonly voter: SimNode;
  /** Checks that the last lock moves when the wait of 10 s is over. */
  readonly expectWait: () => Promise<void>;
}

/** Crashes a member that has `count` locks in use, named from `0` upwards. */
function afterCrash(
  { count, limits = {}, nodes }: { count: number; limits?: PeerLimits; nodes: number },
  run: (crash: Crash) => Promise<void>,
): () => Promise<void> {
  const options = { nodes, discovery: { source: 'folder' }, peer: { limits } } as const;
  return async () => {
    await runSim({ ...options, seeds: [1], shrink: false }, async (sim) => {
      const { voters } = sim.deployment;
      const [voter] = voters;
      const holder = sim.nodes.find((node) => !voters.includes(node));
      ok(voter && holder);
      const names = Array.from({ length: count }, (_, at) => `${at}`);
      while (names.length > 0) await holder.peer.acquire(names.splice(0, 250));
      holder.crash();
      const crashedAt = Date.now();
      const expectWait = async (): Promise<void> => {
        await voter.peer.withLock(`${count - 1}`, () => {});
        const waitMs = Date.now() - crashedAt;
        ok(waitMs > 9_900 && waitMs < 10_500, `the last lock moved after ${waitMs} ms`);
      };
      await run({ expectWait, sim, voter, voters });
    });
  };
}

const overloaded = { code: 'ERR_OVERLOADED' };

/** The limit must allow exactly two more locks, both during the wait and after it. */
function allowsTwoLocks(limits: PeerLimits): () => Promise<void> {
  return afterCrash({ count: 2, limits, nodes: 4 }, async ({ expectWait, sim, voter }) => {
    const reachLimit = async (): Promise<void> => {
      await sim.sleep(1_000);
      await using _x = await voter.peer.acquire('x');
      await using _y = await voter.peer.acquire('y');
      await rejects(voter.peer.acquire('z'), overloaded);
    };
    await reachLimit();
    await expectWait();
    await reachLimit();
  });
}

export const adoptionCases: Readonly<Record<string, () => Promise<void>>> = {
  'adopted locks do not count toward claimsMax': allowsTwoLocks({ claimsMax: 2 }),
  'adopted locks do not count toward entriesMax': allowsTwoLocks({ entriesMax: 2 }),

  'adopted locks do not count toward waitersMax': afterCrash(
    { count: 1, limits: { waitersMax: 1 }, nodes: 4 },
    async ({ expectWait, sim, voter }) => {
      await sim.sleep(1_000);
      // A voter checks its queues only once it has `waitersMax` entries in total.
      await voter.peer.acquire('x');
      const firstWaiter = expectWait();
      await rejects(voter.peer.acquire('0', { mode: 'shared' }), overloaded);
      await firstWaiter;
    },
  ),

  'many locks are adopted and released in slices': afterCrash(
    { count: 1_000, nodes: 2 },
    async ({ sim, voter }) => {
      const counts = [0];
      for (let ms = 0; ms < 10_500; ms++) {
        await sim.sleep(1);
        const { rounds } = sizesOf(voter);
        if (rounds !== counts.at(-1)) counts.push(rounds);
      }
      equal(counts.join(' '), '0 250 500 750 1000 750 500 250 0');
    },
  ),

  // These slices take longer than the 250 ms of a takeover.
  'the last of many locks waits in a takeover': afterCrash({ count: 7_500, nodes: 2 }, (crash) =>
    crash.expectWait(),
  ),

  'the last of many locks waits in a new mesh': afterCrash(
    { count: 1_000, nodes: 4 },
    async ({ expectWait, sim, voter, voters }) => {
      while (sizesOf(voter).rounds === 0) await sim.sleep(1);
      for (const each of voters) each.crash();
      await voter.restart();
      await expectWait();
    },
  ),
};

export const failureOf: ReturnType<typeof failureIn> = failureIn(adoptionCases);
