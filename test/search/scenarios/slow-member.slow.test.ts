/** A member with `discover` whose round trips are too slow for fresh votes (rules 5.10, 13.15). */

import { expect, test } from 'vitest';
import type { Sim, SimNode } from '../../../src/sim/index.ts';
import { checkAtRest } from '../../support/rule-checks/run-checks.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

interface Parts {
  readonly sim: Sim;
  readonly slow: SimNode;
  readonly voter: SimNode;
}

/** A round trip of `slow` takes 5 s, which is half the lease period, so its links stay up. */
function withSlowMember(play: (parts: Parts) => Promise<void>) {
  const options = { discovery: { source: 'folder' }, network: 1, nodes: 4, seeds: 3 } as const;
  return runSim({ ...options, peer: { allowSteal: true } }, async (sim) => {
    await sim.sleep(60_000);
    const { instances, voters } = sim.deployment;
    const slow = sim.random.pick(instances.filter((node) => !voters.includes(node)));
    for (const { id } of voters) sim.link(id, slow.id).slow(5_000);
    await sim.sleep(10_000);
    await play({ sim, slow, voter: sim.random.pick(voters) });
  });
}

test('a slow member does not block others, and gets its locks in order once it is fast', () =>
  withSlowMember(async ({ sim, slow, voter }) => {
    const granted: number[] = [];
    const numbers = [...Array(20).keys()];
    const calls = slow.run(({ peer }) => {
      return Promise.all(numbers.map((at) => peer.locks.request('x', () => granted.push(at))));
    });
    await sim.sleep(100);
    await voter.run(({ peer }) => peer.locks.request('x', { timeout: 10_000 }, () => {}));
    await sim.sleep(30_000);
    expect(granted).toEqual([]);
    sim.heal();
    await calls;
    expect(granted).toEqual(numbers);
  }));

test('a slow member that waits for a permit or in acquireAny does not block others', () =>
  withSlowMember(async ({ sim, slow, voter }) => {
    const takeBoth = (node: SimNode, timeout: number) =>
      node.run(async ({ peer }) => {
        const calls = [
          peer.semaphore('s', 2).acquire({ timeout }),
          peer.acquireAny(['x', 'y'], { timeout }),
        ];
        for (const lock of await Promise.all(calls)) await lock.release();
      });
    const calls = [takeBoth(slow, Infinity), takeBoth(slow, Infinity)];
    await sim.sleep(100);
    await takeBoth(voter, 10_000);
    sim.heal();
    await Promise.all(calls);
    await sim.sleep(10_000);
    checkAtRest(sim);
  }));

test('the timeout of a slow member counts from its original call', () =>
  withSlowMember(async ({ sim, slow }) => {
    const askedAt = sim.now;
    const call = slow.run(({ peer }) => peer.acquire('x', { timeout: 30_000 }).catch((it) => it));
    expect(await call).toMatchObject({ code: 'ERR_LOCK_TIMEOUT' });
    expect(Math.round((sim.now - askedAt) / 1_000)).toBe(30);
  }));

test('a slow member that drains waits for its pending calls', () =>
  withSlowMember(async ({ sim, slow }) => {
    const calls = slow.run(({ peer }) => {
      return Promise.all([peer.locks.request('x', () => 'done'), peer.close({ drain: 60_000 })]);
    });
    await sim.sleep(20_000);
    sim.heal();
    expect(await calls).toContain('done');
  }));

test('a steal by a slow member fails instead of revoking one holder after another', () =>
  withSlowMember(async ({ slow }) => {
    const options = { steal: true, timeout: 60_000 };
    const call = slow.run(({ peer }) => peer.acquire('x', options).catch((it) => it));
    expect(await call).toMatchObject({ code: 'ERR_NO_QUORUM' });
  }));

test('a slow member keeps its place in the queue for a different name', () =>
  withSlowMember(async ({ sim, slow, voter }) => {
    const granted: string[] = [];
    const ask = (node: SimNode) =>
      node.run(({ peer }) => peer.locks.request('y', () => granted.push(node.id)));
    void voter.run(({ peer, sleep }) => peer.locks.request('y', () => sleep(40_000)));
    await sim.sleep(100);
    const calls = [ask(slow), slow.run(({ peer }) => peer.locks.request('x', () => 0))];
    await sim.sleep(100);
    calls.push(ask(voter));
    await sim.sleep(20_000);
    sim.heal();
    await Promise.all(calls);
    expect(granted).toEqual([slow.id, voter.id]);
  }));

test('a waiting call on a slow member outlasts a failed tryAcquire that shares its round', () =>
  withSlowMember(async ({ sim, slow }) => {
    const calls = slow.run(({ peer }) => {
      const first = peer.tryAcquire('x', { linger: 100 }).catch(({ code }) => code);
      return Promise.all([first, peer.locks.request('x', { linger: 100 }, () => 'done')]);
    });
    await sim.sleep(4_000);
    sim.heal();
    expect(await calls).toEqual(['ERR_NO_QUORUM', 'done']);
  }));
