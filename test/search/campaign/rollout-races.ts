/** Races that rules in section 16 guard against, and that random faults rarely produce. */

import type { SimNode } from '../../../src/sim/index.ts';
import type { Operator } from './operator.ts';
import type { Release } from './release.ts';
import { stall } from './story.ts';

/** The three voters in a random order, and a release that changes only an option. */
function castOf(operator: Operator): [Release, SimNode, SimNode, SimNode] {
  const { random, sim } = operator.run;
  const [one = 'a', other = 'b', third = 'c'] = random.shuffled([...'abc']);
  operator.keepsLocks = false;
  const release = { ...operator.first, maxClockDrift: 0.02 };
  return [release, sim.node(one), sim.node(other), sim.node(third)];
}

async function finish(operator: Operator, release: Release): Promise<void> {
  operator.run.sim.heal();
  await operator.roll(release);
  await operator.converge(release);
}

/** Rule 16.4: one voter reports the proposal to another voter, but echoes an old stamp. */
export async function reportLate(operator: Operator): Promise<void> {
  const { run } = operator;
  const [release, first, second, third] = castOf(operator);
  await operator.replace(first, release);
  await run.pass(0.1, 0.3);
  stall(run, third, [first], 0.8);
  await run.pass(0.4, 0.45);
  await operator.replace(second, release);
  await run.pass(0.5);
  await finish(operator, release);
}

/** Rule 16.4: only one voter has the reports of all, so the others must follow its acceptance. */
export async function followAcceptance(operator: Operator): Promise<void> {
  const { random, sim } = operator.run;
  const [release] = castOf(operator);
  // The first voter proposes, and only if it has a link to each voter (rule 16.3).
  await operator.replace(sim.node('a'), release);
  sim.partition('isolate', { order: ['b', 'c'], breaks: true });
  await operator.replace(sim.node(random.pick(['b', 'c'])), release);
  await operator.until('two voters do not complete the change', () => operator.isInForce(release));
  await finish(operator, release);
}

/** Rules 16.4, 16.8 and 16.11: a voter restarts before it can accept the first proposal. */
export async function restartAtProposal(operator: Operator): Promise<void> {
  const { assumptions, run } = operator;
  const { random, sim } = run;
  const [changed, first, second, third] = castOf(operator);
  const opens = random.chance(0.4);
  const release = opens ? { ...changed, voters: 'abcd' } : changed;
  if (!opens) await operator.replace(first, release);
  await operator.restart(opens ? sim.node('d') : second, release);
  await operator.until('no change begins', () => operator.isJoint);
  const others = assumptions.running.filter((node) => node !== third);
  if (random.chance(0.5)) operator.crash(third);
  else await operator.start(third, operator.first);
  await run.pass(0, 0.004);
  if (random.chance(0.5)) stall(run, random.pick(others), [third], 0.05);
  await operator.until(`${third.id} is not ready`, () => assumptions.hasStarted(third));
  await finish(operator, release);
}

/** Rule 16.5: a restarted voter keeps its links, but receives nothing until after its lease. */
export async function startDeaf(operator: Operator): Promise<void> {
  const { assumptions, first, run } = operator;
  const [, node] = castOf(operator);
  operator.crash(node);
  await run.pass(0.3, 0.45);
  for (const other of assumptions.running) stall(run, other, [node], 1);
  await run.pass(1.3);
  await finish(operator, first);
}

/** Rule 16.10: an added voter asks for locks while the mesh cannot take members. */
export async function askFromOutside(operator: Operator): Promise<void> {
  const { first, run } = operator;
  const [, absent] = castOf(operator);
  const [added, release] = [run.sim.node('d'), { ...first, voters: 'abcd' }];
  absent.crash({ network: 'reset' });
  await operator.start(added, release);
  await run.pass();
  run.ask(added, 0.1, { names: ['free'] });
  await run.pass(0.5, 2);
  await finish(operator, release);
}
