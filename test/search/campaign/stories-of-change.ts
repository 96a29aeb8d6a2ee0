/**
 * Stories in which the mesh changes its configuration (protocol section 12).
 *
 * They call `run.changes.propose` to test that section in isolation. No process may restart under
 * the same ID, so their swarm has no crashes, shutdowns or extra peers.
 * `run.changes.kill` crashes a node permanently, unless a current or proposed configuration would
 * lose its quorum.
 *
 * The checks track each core's state. `survival` applies while enough voters are healthy in every
 * configuration from the last 1.25 lease periods.
 */

import type { SimNode, SwarmOptions } from '../../../src/sim/index.ts';
import { swarm } from '../../../src/sim/index.ts';
import type { Goal } from '../../support/goals/goals.ts';
import type { Target } from './changes.ts';
import type { Run } from './run.ts';
import { calm, cut, five, type Story, stall, three } from './story.ts';
import { traffic } from './traffic.ts';

/** A swarm would start a crashed process again under its id. So only the stories crash nodes. */
export const faultsOfChange: SwarmOptions = {
  kinds: swarm().kinds.filter((kind) => kind !== 'crash' && kind !== 'stop'),
};

const one = { ...three, voters: 1, replicas: 1, quorum: 1 };
const quick = { leaseMs: 1_000, prepareTimeoutMs: 400 };
const near = { latency: { kind: 'uniform', leastUs: 100, mostUs: 3_000 } } as const;

export const storiesOfChange: Readonly<Record<string, Story>> = {
  'a change from one voter to three': {
    goal: 'a change went from one voter to three',
    mesh: { ...one, members: 3 },
    play: (run) => amidCalls(run, () => run.changes.propose(resized(run, 1, 2))),
  },
  'a change from three voters to five': {
    goal: 'a change went from three voters to five',
    mesh: { ...three, members: 3 },
    play: (run) => amidCalls(run, () => run.changes.propose(resized(run, 3, 2))),
  },
  'a change from three voters to one': {
    goal: 'a change went from three voters to one',
    mesh: { ...three, members: 1 },
    play: (run) => amidCalls(run, () => replace(run, resized(run, 1, 0))),
  },
  'a change from one voter to another': {
    goal: 'a change moved a mesh from one voter to another',
    mesh: { ...one, members: 3 },
    play: (run) => amidCalls(run, () => replace(run, resized(run, 0, 1))),
  },
  'a change of all voters': {
    goal: 'a change replaced all of several voters',
    mesh: { ...three, members: 4 },
    play: (run) => amidCalls(run, () => replace(run, resized(run, 0, 3))),
  },
  'a change to a longer lease': ofOptions('a change made the lease longer', (run) => ({
    lease: run.leases(1.5, 4),
  })),
  'a change to a shorter lease': {
    ...ofOptions('a change made the lease shorter', () => ({ lease: quick.leaseMs })),
    mesh: { ...three, ...quick, members: 2 },
    peer: { lease: 3_000 },
  },
  'a change of the replicas': {
    ...ofOptions('a change set other replicas', ({ random }) => ({
      replicas: random.pick([1, 3, 3]),
    })),
    mesh: { ...five, members: 1 },
  },
  'a change of the quorum': ofOptions('a change set another quorum for the same voters', () => ({
    quorum: 3,
  })),
  'a change that forbids stealing': ofOptions('a change allowed or forbade stealing', () => ({
    allowSteal: false,
  })),
  'a change there and back, while a node is cut off': {
    goal: 'a peer missed an epoch',
    mesh: { ...three, members: 3 },
    play: (run, [late, ...others]) =>
      amidCalls(run, async () => {
        const first = { voters: run.changes.voters, lease: run.mesh.leaseMs };
        cut(run, late, others, run.random.pick([0.3, 0.7, 2]));
        for (const target of [drawTarget(run), first, drawTarget(run), first]) {
          await run.changes.propose(target);
          await run.pass(0, 0.1);
        }
      }),
  },
  'one random change after another': {
    goal: 'a removed voter was added again',
    mesh: { members: 3 },
    play: (run) =>
      amidCalls(run, async () => {
        for (let left = run.random.between(3, 8); left > 0; left -= 1) {
          await run.changes.propose(drawTarget(run));
          await run.pass(0, 0.5);
        }
      }),
  },
  'rivals propose changes': {
    goal: 'a proposal replaced another target',
    mesh: { members: 3 },
    play: (run) =>
      amidCalls(run, async () => {
        const { changes, random, sim } = run;
        const rival = async (node: SimNode): Promise<void> => {
          await run.pass(0, random.pick([0, 0.01, 0.05]));
          if (random.chance(0.5))
            await Promise.race([
              sim.at('state sent', { node: node.id, nth: random.between(1, 15) }),
              run.pass(),
            ]);
          stall(
            run,
            node,
            random.shuffled(sim.nodes).slice(random.between(0, 4)),
            random.pick([0.02, 0.2, 0.5]),
          );
        };
        for (let left = 3; left > 0; left -= 1) {
          const calls = changes.voters.slice(0, 3).map(async (node) => {
            await run.pass(0, random.pick([0, 0.01, 0.05]));
            await Promise.all([rival(node), changes.propose(drawTarget(run), node)]);
          });
          await Promise.all(calls);
        }
      }),
  },
  'an old voter crashes at some step of a change': {
    goal: 'a voter crashed after it had accepted',
    mesh: { ...three, members: 3 },
    play: (run) => amidCalls(run, () => crashInChange(run, run.changes.voters)),
  },
  'two nodes crash at some steps of a change': {
    goal: 'a voter of the target crashed in joint',
    mesh: { ...five, members: 3 },
    play: (run, nodes) => amidCalls(run, () => crashInChange(run, nodes, 2)),
  },
  'a peer with entries is silent during a change': {
    goal: 'a session expired with entries in joint',
    mesh: { ...three, members: 4 },
    play: (run, [silent, waiter, ...others]) =>
      amidCalls(run, async () => {
        run.ask(silent, 4, { names: ['x', 'w'] });
        await run.pass(0.1, 0.3);
        run.ask(waiter, 0.2, { names: ['w'] });
        silence(run, silent, [waiter, ...others]);
        await run.pass(0, 0.2);
        await run.changes.propose(drawTarget(run));
      }),
  },
  'a holder passes a silent entry during a change of the lease': {
    goal: 'a holder passed a round in a joint with two leases',
    mesh: { ...three, ...quick, ...near, members: 2 },
    peer: { lease: 2_000 },
    faults: calm,
    async play(run) {
      const { changes, random, sim } = run;
      const [silent = sim.node(0), proposer, third = silent] = changes.voters;
      const holder = random.pick(changes.nodes.filter((node) => node !== silent && node !== third));
      const target = random.chance(0.5) ? { voters: changes.voters } : resized(run, 3, 2);
      await run.pass(0.1, 0.5);
      // The holder is granted with the silent voter's vote, whose claim reaches the third first.
      stall(run, holder, [third], 0.035);
      run.ask(holder, 6);
      await sim.sleep(10);
      stall(run, silent, [holder], 2);
      run.ask(silent, 0.5);
      await sim.sleep(10);
      silence(
        run,
        silent,
        changes.nodes.filter((node) => node !== silent),
      );
      await run.pass(0, 0.7);
      await changes.propose(
        { ...target, lease: random.pick([1_000, 1_500, 2_200, 4_000]) },
        proposer,
      );
      await traffic(run, run.leases(3));
    },
  },
  'the target of a change dies in joint': {
    goal: 'a change was abandoned',
    mesh: { ...three, members: 4 },
    play: (run) =>
      amidCalls(run, async () => {
        const { changes, random, sim } = run;
        const added = changes.members.slice(0, 2);
        const voters = [...changes.voters.slice(0, random.between(0, 1)), ...added];
        const call = changes.propose({ voters, isDoomed: true });
        let isOver = false;
        void call.then(() => (isOver = true));
        await sim.until(() => changes.isJoint() || isOver);
        if (!isOver) for (const node of added) changes.kill(node);
        await call;
      }),
  },
  'a claim with an old token arrives after a change of all voters': {
    goal: 'a change replaced all of several voters',
    mesh: { ...three, ...quick, ...near, members: 4 },
    faults: calm,
    async play(run, [late, holder, ...others]) {
      await run.pass(0.2, 0.4);
      const { changes } = run;
      const voters = changes.members.filter((node) => node !== late).slice(0, 3);
      const proposer = changes.voters.find((node) => node !== late);
      stall(run, late, [holder, ...others], 0.25);
      run.ask(late, 0.1);
      await run.pass(0.02, 0.05);
      run.ask(holder, 0);
      await run.pass(0.02, 0.05);
      await changes.propose({ voters }, proposer);
      await run.pass(0.4, 0.5);
      await traffic(run, run.leases(2));
    },
  },
  'a rival opens a ballot while only the proposer knows that its change is decided': {
    goal: 'a proposal was repeated with a greater ballot',
    mesh: { ...three, ...quick, ...near, members: 3 },
    faults: calm,
    async play(run) {
      const { changes, random, sim } = run;
      const [first = sim.node(0), rival = first, third = first] = changes.voters;
      const [one = third, other = third] = changes.members;
      await run.pass(0.2, 0.4);
      // The rival knows nothing of the first proposal, and the first proposer nothing of the rival.
      const others = sim.nodes.filter((node) => node !== other);
      for (const node of others) stall(run, node, [rival], node === first ? 0.6 : 0.1);
      stall(run, rival, [first], 0.6);
      stall(
        run,
        rival,
        others.filter((node) => node !== first),
        random.pick([0, 0.004, 0.08, 0.08]),
      );
      // The rival tests the url of its new voter first.
      const rivalry = changes.propose({ voters: [rival, third, other] }, rival);
      await Promise.race([sim.until(() => changes.hasPromised(rival)), rivalry]);
      stall(run, other, [rival], 0.1);
      const calls = [changes.propose({ voters: [first, third, one] }, first), rivalry];
      await Promise.race([sim.until(() => changes.isJoint([third])), ...calls]);
      stall(run, first, [third, ...changes.members], 0.6);
      await Promise.all(calls);
      await traffic(run, run.leases(2));
    },
  },
};

/** Changes the mesh while it serves random calls, and while a node holds one lock throughout. */
async function amidCalls(run: Run, change: () => Promise<void>): Promise<void> {
  const { random, sim } = run;
  run.ask(random.pick(sim.nodes), 5, { names: ['held'] });
  const changing = async (): Promise<void> => {
    await run.pass(0.1, 2);
    // Calls that are under way when the change begins, and rivals of the holder.
    for (const node of sim.nodes) {
      const names = [random.pick(['x', 'x', 'held'])];
      if (random.chance(0.5)) run.ask(node, 0.01, { names, giveUpMs: run.leases(3) });
    }
    await change();
  };
  await Promise.all([traffic(run, run.leases(5)), changing()]);
}

/** The voters stay, and options change. Later they change back. */
function ofOptions(goal: Goal, draw: (run: Run) => Omit<Target, 'voters'>): Story {
  return {
    goal,
    mesh: { ...three, members: 2 },
    play: (run) =>
      amidCalls(run, async () => {
        const { changes, sim } = run;
        await changes.propose({ voters: changes.voters, ...draw(run) });
        await run.pass(0, 2);
        await changes.propose({ voters: changes.voters, lease: sim.mesh.lease, allowSteal: true });
      }),
  };
}

/** Keeps so many voters, and adds so many members. */
function resized({ changes }: Run, kept: number, added: number): Target {
  return { voters: [...changes.voters.slice(0, kept), ...changes.members.slice(0, added)] };
}

/** Any voters, with any options. */
function drawTarget(run: Run): Target {
  const { changes, mesh, random } = run;
  const voters = random.shuffled(changes.nodes).slice(0, random.pick([1, 2, 3, 3, 3, 4, 5, 5]));
  const isDivided = voters.length > 3 && random.chance(0.4);
  return {
    voters,
    ...(isDivided && { replicas: 3 }),
    ...(random.chance(0.15) && { quorum: isDivided ? 3 : voters.length }),
    ...(random.chance(0.3) && { lease: mesh.leaseMs * random.pick([1, 2, 3]) }),
    ...(random.chance(0.2) && { allowSteal: random.chance(0.5) }),
  };
}

/** The removed voters end soon after the change. */
async function replace(run: Run, target: Target): Promise<void> {
  const { changes } = run;
  const removed = changes.voters.filter((node) => !target.voters.includes(node));
  await changes.propose(target);
  await run.pass(0, 0.3);
  for (const node of removed) changes.kill(node);
}

/** Each victim crashes when it has sent or received some number of STATE. */
async function crashInChange(run: Run, nodes: readonly SimNode[], count = 1): Promise<void> {
  const { changes, random, sim } = run;
  const kept = random.between(0, changes.voters.length);
  const call = changes.propose(resized(run, kept, Math.max(2, 3 - kept)));
  const crashes = nodes.slice(0, count).map(async (node) => {
    const point = random.pick(['state sent', 'state delivered'] as const);
    const nth = random.between(1, 4 * sim.nodes.length);
    await Promise.race([sim.at(point, { node: node.id, nth }), call]);
    changes.kill(node);
  });
  await Promise.all(crashes);
  await call;
}

/** No peer hears of a node for longer than a lease. */
function silence(run: Run, node: SimNode, others: readonly SimNode[]): void {
  const leases = run.random.pick([1.5, 3, 5]);
  run.random.pick([
    () => cut(run, node, others, leases),
    () => node.pause(run.leases(leases)),
    () => run.changes.kill(node),
  ])();
}
