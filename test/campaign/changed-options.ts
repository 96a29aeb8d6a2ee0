/** The voters restart with other mesh options, while a holder with the old options is cut off. */

import type { SimPeerOptions } from '../../src/sim/index.ts';
import { calm, crash, type Story, three } from './story.ts';

const oldLeaseMs = 3_000;
const leaseMs = 1_000;

export const changedOptions: Story = {
  mesh: { ...three, hasDisk: true, leaseMs, prepareTimeoutMs: 400 },
  peer: { lease: oldLeaseMs },
  // Rule 7.7 does not cover a partition that hides a quorum with the old options.
  faults: calm,
  async play(run, nodes) {
    const { mesh, random, sim } = run;
    const voters = sim.nodes.slice(0, mesh.voters);
    const holder = nodes.find((node) => !voters.includes(node)) ?? nodes[0];
    const others = nodes.filter((node) => node !== holder);
    const peer: SimPeerOptions = { lease: leaseMs, quorum: random.pick([2, 2, 3]) };
    for (const node of others) run.ask(node, 0);
    await run.pass(0.2, 0.4);
    run.ask(holder, 6);
    await run.pass(0.2, 0.4);
    // Without a member, no holder stays behind, and all voters can send SETTLED.
    const restarted = voters.includes(holder) ? nodes : others;
    if (!restarted.includes(holder)) {
      sim.partition('isolate', { order: [holder, ...others].map(({ id }) => id), for: 5_000 });
    }
    await Promise.all(restarted.map((node) => node.stop()));
    await Promise.all(restarted.map((node) => node.restart({ peer })));
    await run.pass(0, 0.5);
    for (const voter of voters) if (random.chance(0.5)) crash(run, voter);
    await run.pass(0.1, 0.2);
    for (const node of others) run.ask(node, 0.1);
    await run.pass(4, 5);
    if (!restarted.includes(holder)) await holder.restart({ peer });
  },
};
