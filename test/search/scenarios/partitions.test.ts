/** Network partitions of the kinds that have broken other lock services. */

import { describe, expect } from 'vitest';
import type { Sim } from '../../../src/sim/scenario/sim.ts';
import { effectsOf } from '../../support/rule-checks/run-checks.ts';
import { simTest } from '../../support/rule-checks/sim-test.ts';
import { type Asked, ask, cut, failed, granted, lossOf } from './asked.ts';

// In dsync and others, a holder keeps its lock alive by refreshing it, and treats a refresh as
// successful once it is sent or gets no response. An isolated holder's refreshes never arrive, so
// the majority expires its lock and grants it again.
//
// In lockmesh, only responses count. A vote counts until a lease after the holder's newest
// timestamp that the voter has *echoed* (rule 6.4), and the holder's lease expires before that of
// any voter (6.3). If frames get through in only one direction, no echoes arrive either (6.2).
describe('scenario 2: a holder whose renewals do not arrive', () => {
  for (const shape of ['isolate', 'one-way'] as const) {
    simTest(`is notified before the next grant: ${shape}`, { network: 1 }, async (sim) => {
      const { lease } = sim.mesh;
      const first = await sim.node('a').peer.acquire('x');
      const loss = lossOf(sim, first);
      const second = ask(sim, 'b', 'x');
      await sim.sleep(1_000);
      const cutAt = sim.now;
      const partition = sim.partition(shape, { order: ['a', 'b', 'c'] });

      const lock = await granted(sim, second);
      expect(effectsOf(sim)['messages held']).toBeGreaterThan(0);
      expect(effectsOf(sim)['leases expired']).toBeGreaterThanOrEqual(2);
      expect(loss).toMatchObject({ code: 'ERR_LOCK_LOST' });
      expect(loss.at).toBeLessThan(second.grantedAt);
      // The last echo may be as old as the interval between two keep-alive frames.
      expect(loss.at - cutAt).toBeGreaterThan(0.5 * lease);
      expect(second.grantedAt - cutAt).toBeLessThan(lease + 5);
      expect(lock.token).toBeGreaterThan(first.token);

      partition.heal();
      await sim.sleep(lease);
      expect([first.held, lock.held]).toEqual([false, true]);
    });
  }
});

// JGroups and others count votes among the members that they can see. When the group splits, each
// half is unanimous among its survivors and grants the lock, so the merge finds two holders.
//
// In lockmesh, N is configured, and never depends on reachability (section 2, "voter"; section 10).
describe('scenario 4: a mesh that is partitioned into equal halves', () => {
  const asked = (sim: Sim): readonly [Asked, Asked] => [ask(sim, 'a', 'x'), ask(sim, 'c', 'x')];

  for (const quorum of ['unanimous', 'majority'] as const) {
    const options = { nodes: 4, network: 1, peer: { quorum } };
    simTest(
      `neither half grants a lock, and there is one holder after healing: ${quorum}`,
      options,
      async (sim) => {
        const partition = sim.partition('halves');
        for (const each of asked(sim)) {
          expect(await failed(sim, each)).toBe('ERR_NO_QUORUM');
          expect(each.failedAt - each.askedAt).toBeLessThan(2_000 + 100);
        }
        expect(effectsOf(sim)['messages held']).toBeGreaterThan(0);

        partition.heal();
        await expect(sim).toConvergeWithin(sim.mesh.lease);
        const [one, other] = asked(sim);
        await sim.until(() => one.lock !== null || other.lock !== null, { timeout: 50 });
        await sim.sleep(1_000);
        const [first, second] = one.lock === null ? [other, one] : [one, other];
        expect(second.lock).toBe(null);
        await first.lock?.release();
        expect((await granted(sim, second, 10)).token).toBeGreaterThan(first.lock?.token ?? 0);
      },
    );
  }

  const options = { nodes: 4, network: 1, peer: { quorum: 'unanimous' } } as const;
  simTest('a unanimous lock stays held during and after the split', options, async (sim) => {
    const first = await sim.node('a').peer.acquire('x');
    const partition = sim.partition('halves');
    expect(await failed(sim, ask(sim, 'c', 'x'))).toBe('ERR_NO_QUORUM');
    await sim.sleep(3 * sim.mesh.lease);
    // The holder is itself a voter, so no rival can get a unanimous quorum (rule 6.4).
    expect(first.held).toBe(true);

    partition.heal();
    await expect(sim).toConvergeWithin(sim.mesh.lease);
    expect(await sim.node('c').peer.tryAcquire('x')).toBe(null);
    const second = ask(sim, 'd', 'x');
    await first.release();
    expect((await granted(sim, second, 10)).token).toBeGreaterThan(first.token);
  });
});

// Erlang/OTP 5611 (`global`): a reaches b and b reaches c, but a does not reach c. Both agree with
// b on the cluster's membership, so two overlapping clusters grant locks.
//
// In lockmesh, both need a quorum of the same configured voters. Their quorums share the voter b,
// which orders the claims (section 4). Its newer vote also conveys a release to a waiter that the
// holder cannot reach (rule 4.6).
simTest('scenario 11: a and c take turns if both reach only b', { network: 1 }, async (sim) => {
  cut(sim, 'a', 'c');
  let last = 0;
  for (const [holder, waiter] of [
    ['a', 'c'],
    ['c', 'a'],
    ['a', 'c'],
  ] as const) {
    const first = await sim.node(holder).peer.acquire('x');
    expect(first.token).toBeGreaterThan(last);
    const second = ask(sim, waiter, 'x');
    await sim.sleep(1_500 + sim.mesh.lease);
    expect([first.held, second.lock]).toEqual([true, null]);

    await first.release();
    const releasedAt = sim.now;
    const lock = await granted(sim, second);
    expect(second.grantedAt - releasedAt).toBeLessThan(5);
    expect(lock.token).toBeGreaterThan(first.token);
    await lock.release();
    last = lock.token;
    await sim.sleep(10);
  }
  expect(effectsOf(sim)['messages held']).toBeGreaterThan(0);
  expect(
    sim
      .node('a')
      .peer.status()
      .voters.map(({ state }) => state),
  ).toEqual(['voting', 'voting', 'unreachable']);
});
