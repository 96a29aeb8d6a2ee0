/** Peers with `discover` whose rounds have only a minority of votes (rule 13.15). */

import { expect, test } from 'vitest';
import type { Sim, SimNode } from '../../../src/sim/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const options = { discovery: {}, network: 1, nodes: 5, seeds: 3 };

/** Partitions the two members so that each reaches only one voter, and not the same one. */
async function cutMembers(sim: Sim, waitMs = 30_000): Promise<SimNode[]> {
  await sim.sleep(90_000);
  const { instances, voters } = sim.deployment;
  const members = instances.filter((node) => !voters.includes(node));
  for (const [index, member] of members.entries()) {
    for (const voter of voters.toSpliced(index, 1)) {
      sim.link(voter.id, member.id).hold();
      sim.link(member.id, voter.id).hold();
    }
  }
  await sim.sleep(waitMs);
  return members;
}

test.each([0, 10_000])(
  'calls without a quorum do not block other peers after a hold of %i ms, and keep their order',
  async (ms) => {
    await runSim(options, async (sim) => {
      const members = await cutMembers(sim);
      const { voters } = sim.deployment;
      void voters[2]?.run(({ peer, sleep }) => peer.locks.request('x', () => sleep(ms)));
      await sim.sleep(100);
      const numbers = [...Array(20).keys()];
      const orders = members.map((member) =>
        member.run(async ({ peer }) => {
          const granted: number[] = [];
          await Promise.all(numbers.map((at) => peer.locks.request('x', () => granted.push(at))));
          return granted;
        }),
      );
      await sim.sleep(ms);
      for (const voter of voters) {
        await sim.sleep(3_000);
        await voter.run(({ peer }) => peer.locks.request('x', { timeout: 5_000 }, () => {}));
      }
      sim.heal();
      expect(await Promise.all(orders)).toEqual([numbers, numbers]);
    });
  },
);

test('calls without a quorum delay other peers only once, and time out with that reason', () =>
  runSim(options, async (sim) => {
    const calls = (await cutMembers(sim)).map((member) =>
      member.run(({ peer }) => peer.acquire('x', { timeout: 21_000 }).catch((it) => it.message)),
    );
    await sim.sleep(10_000);
    for (const voter of sim.deployment.voters) {
      await voter.run(({ peer }) => peer.locks.request('x', { timeout: 100 }, () => {}));
      await sim.sleep(700);
    }
    for (const message of await Promise.all(calls)) {
      expect(message).toMatch(/^Cannot acquire "x": not granted within 21000 ms\. No quorum: /);
    }
  }));

test('calls that started before the links closed do not block other peers either', () =>
  runSim(options, async (sim) => {
    for (const member of await cutMembers(sim, 0)) void member.run(({ peer }) => peer.acquire('x'));
    await sim.sleep(30_000);
    const call = sim.random.pick(sim.deployment.voters).run(({ peer }) => {
      return peer.locks.request('x', { timeout: 5_000 }, () => 'granted');
    });
    expect(await call).toBe('granted');
  }));

test('a call that waits behind a holder keeps its place, and its timeout names the holder', () =>
  runSim(options, async (sim) => {
    const member = sim.random.pick(await cutMembers(sim));
    const voter = sim.random.pick(sim.deployment.voters);
    const granted: string[] = [];
    const ask = (node: SimNode, timeout = Infinity) =>
      node.run(({ peer }) => {
        return peer.locks.request('x', { timeout }, () => granted.push(node.id)).catch((it) => it);
      });
    void voter.run(({ peer, sleep }) => peer.locks.request('x', () => sleep(60_000)));
    await sim.sleep(100);
    expect(await ask(member, 4_000)).toMatchObject({ holders: [{ peer: voter.peer.id }] });
    const first = ask(member);
    await sim.sleep(500);
    const second = ask(voter);
    await sim.sleep(10_000);
    sim.heal();
    await Promise.all([first, second]);
    expect(granted).toEqual([member.id, voter.id]);
  }));

test('a voter whose round trips take longer than prepareTimeout gets its lock', () =>
  runSim({ ...options, nodes: 3 }, async (sim) => {
    await sim.sleep(90_000);
    for (const other of ['b', 'c']) sim.link(other, 'a').slow(3_000);
    await sim.sleep(10_000);
    const call = sim.node('a').run(({ peer }) => {
      return peer.locks.request('x', { timeout: 5_000 }, () => 'granted');
    });
    expect(await call).toBe('granted');
  }));
