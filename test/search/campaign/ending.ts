/**
 * The final phases of each run. First, only a quorum is healed, and it must complete all its calls
 * in time. All faults are then cleared, and no state may be left over.
 */

import type { Election } from '../../../src/peer/index.ts';
import type { SimNode } from '../../../src/sim/index.ts';
import { checkAtRest } from '../../support/rule-checks/run-checks.ts';
import { healOnly, sizesOf } from '../../support/sim-internals.ts';
import { slowestMs } from '../../support/slowest-delay.ts';
import type { Wish } from './calls.ts';
import type { Run } from './run.ts';

/** The time between two looks. */
const lookMs = 20;

/** The longest pause of a candidate between two attempts. */
const pauseMsMax = 1_000;

/** A peer keeps a second timer for so long after a new epoch. */
const linkingMs = 1_000;

/** @param observers the latest observer of the election on each node, if the run has observers */
export async function end(run: Run, observers: ReadonlyMap<SimNode, Election>): Promise<void> {
  const { changes, sim } = run;
  const quorum = changes.hasBegun ? drawQuorumOfChanges(run) : drawQuorum(run);
  healOnly(
    sim,
    quorum.map(({ id }) => id),
  );
  await requireProgress(run, quorum);
  sim.heal();
  await within(run, 'liveness', () => changes.nodes.flatMap((node) => unfinished(run, node)));
  if (changes.hasBegun) await within(run, 'liveness', () => changes.unsettled);
  const living = new Map([...observers].filter(([node]) => changes.nodes.includes(node)));
  if (living.size > 0) await requireOneLeader(run, living);
  await sim.sleep(Math.max(2 * changes.leaseMsMax, changes.hasBegun ? linkingMs : 0) + 100);
  checkAtRest(sim);
  for (const node of changes.nodes) {
    const { elections, observed } = sizesOf(node);
    run.check('rest', elections + observed === 0, `${node.id} keeps an election`);
  }
  for (const node of sim.nodes) void node.stop();
  await sim.sleep(changes.leaseMsMax + 2_000);
  for (const { id, isUp } of sim.nodes) run.check('rest', !isUp, `${id} does not close`);
}

/** Some members, and enough voters for every name. */
function drawQuorum({ mesh, random, sim }: Run): readonly SimNode[] {
  const { voters, quorum, replicas = voters } = mesh;
  const count = random.chance(0.5) ? voters : random.between(voters - replicas + quorum, voters);
  const members = sim.nodes.slice(voters).filter(() => random.chance(0.5));
  return [...random.shuffled(sim.nodes.slice(0, voters)).slice(0, count), ...members];
}

/** Enough voters of each configuration that a peer may still use. */
function drawQuorumOfChanges({ changes, random }: Run): readonly SimNode[] {
  let { nodes } = changes;
  for (const node of random.chance(0.5) ? random.shuffled(nodes) : []) {
    const rest = nodes.filter((other) => other !== node);
    if (random.chance(0.6) && changes.areEnough(rest)) nodes = rest;
  }
  return nodes;
}

/** Each of these nodes becomes ready, ends its calls, and is granted every name. */
async function requireProgress(run: Run, nodes: readonly SimNode[]): Promise<void> {
  const unready = new Set(nodes);
  const unserved = new Set(nodes);
  const whenReady = async (node: SimNode): Promise<void> => {
    while (unready.has(node)) {
      if (node.isUp)
        await node.peer.ready().then(
          () => unready.delete(node),
          () => {},
        );
      await run.sim.sleep(lookMs);
    }
  };
  for (const node of nodes) void whenReady(node);
  await within(run, 'liveness', () => {
    for (const node of unserved) {
      const wish = { names: ['x', 'y', 'z'], onGrant: () => unserved.delete(node) };
      if (run.open(node).length === 0) run.ask(node, 0, wish);
    }
    return [
      ...nodes.flatMap((node) => unfinished(run, node)),
      ...[...unready].map(({ id }) => `ready() of ${id} does not resolve`),
      ...[...unserved].map(({ id }) => `${id} gets no lock`),
    ];
  });
}

/** All observers see no leader, then a new leader, and then its end. */
async function requireOneLeader(
  run: Run,
  observers: ReadonlyMap<SimNode, Election>,
): Promise<void> {
  const allSee = (leader?: string): Promise<void> => {
    return within(run, 'rest', () => {
      const wrong = [...observers].filter(([, { current }]) => current?.peer !== leader);
      return wrong.map(([{ id }, { current }]) => `${id} sees ${current?.peer ?? 'no peer'} lead`);
    });
  };
  // A cached lock of an earlier call must not count as a leak beside this election.
  await run.pass(2.1, 2.1);
  await allSee();
  const [{ id }, election] = run.random.pick([...observers]);
  await election.run(() => allSee(id));
  await allSee();
  for (const each of observers.values()) void each.close();
}

function unfinished(run: Run, node: SimNode): readonly string[] {
  if (!node.isUp) return [`${node.id} is down`];
  return run
    .open(node)
    .slice(0, 3)
    .map(({ kind, names }) => `${kind} of ${names} on ${node.id} is still pending`);
}

/** Waits until there is no problem. Fails the run if that takes longer than its open calls need. */
async function within(run: Run, check: string, problems: () => readonly string[]): Promise<void> {
  const { mesh, sim } = run;
  const tripsMs = 20 * slowestMs(mesh.latency) + 10 * sim.nodes.length * lookMs;
  const open = sim.nodes.flatMap((node) => run.open(node));
  const callsMs = open.reduce((sum, wish) => sum + neededMs(run, wish), 0);
  const boundMs = Math.ceil(
    3 * (run.changes.leaseMsMax + mesh.prepareTimeoutMs) + tripsMs + callsMs,
  );
  const endMs = sim.now + boundMs;
  for (let left = problems(); left.length > 0; left = problems()) {
    run.check(check, sim.now < endMs, `After ${boundMs} ms without a fault: ${left.join('; ')}`);
    await sim.sleep(Math.max(lookMs, mesh.leaseMs / 10));
  }
}

/** For how long one call may keep the others waiting. */
function neededMs({ changes, mesh }: Run, { holdMs, kind, timeout = holdMs }: Wish): number {
  const ownMs = holdMs + 2 * slowestMs(mesh.latency);
  if (kind === 'nest, undeclared') return ownMs + timeout;
  // Each attempt to find a deadlock asks one more voter (rule 9.1).
  const voters = mesh.voters + (changes.hasBegun ? mesh.members : 0);
  if (kind.startsWith('nest')) return ownMs + (voters + 1) * (mesh.deadlockProbeMs ?? 0);
  return ['always', 'lead', 'resign'].includes(kind) ? ownMs + pauseMsMax : ownMs;
}
