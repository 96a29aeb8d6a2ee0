/** Members with `discover` that each reach only one voter (rule 13.21). */

import { expect, test } from 'vitest';
import { runSim } from '../../../src/sim/index.ts';

test('their waiting calls let other peers pass, and are granted in order after the fault', () =>
  runSim({ discovery: {}, network: 1, nodes: 5, seeds: 3 }, async (sim) => {
    await sim.sleep(90_000);
    const { instances, voters } = sim.deployment;
    const members = instances.filter((node) => !voters.includes(node));
    for (const [index, member] of members.entries()) {
      for (const voter of voters.toSpliced(index, 1)) {
        sim.link(voter.id, member.id).hold();
        sim.link(member.id, voter.id).hold();
      }
    }
    await sim.sleep(30_000);
    const numbers = [...Array(20).keys()];
    const orders = members.map((member) =>
      member.run(async ({ peer }) => {
        const granted: number[] = [];
        await Promise.all(numbers.map((at) => peer.locks.request('x', () => granted.push(at))));
        return granted;
      }),
    );
    for (const voter of voters) {
      await sim.sleep(3_000);
      await voter.run(({ peer }) => peer.locks.request('x', { timeout: 5_000 }, () => {}));
    }
    sim.heal();
    expect(await Promise.all(orders)).toEqual([numbers, numbers]);
  }));
