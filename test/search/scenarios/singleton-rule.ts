/**
 * A random deployment that calls one singleton, and an oracle for the rule that each occurrence
 * starts at most once (rules 15.1 and 15.2). The oracle computes each call's occurrence itself.
 *
 * The faults avoid the exceptions under "Repeated runs" in docs/jobs.md. They happen one at a time,
 * and across hosts, an instance crashes only if a different one has been connected for a while.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import type { Sim, SimNode, SimOptions, SimProcess } from '../../../src/sim/index.ts';

const triggers = [
  'cron',
  'cron with its due time',
  'timer',
  'loop',
  'handler twice',
  'IDs',
] as const;

/** The situations that each search must reach. */
export const goals: readonly string[] = [
  ...triggers.map((trigger) => `${trigger}: a duplicate is skipped`),
  ...[1, 2, 3, 4, 5].map((count) => `a deployment of ${count}`),
  'a startup call runs',
  'a startup call is skipped',
  'a duplicate comes over a lease later',
  'a duplicate comes after the process that ran it has stopped',
  'an early call runs',
  'a pause outlasts the lease',
  'a voter crashes',
  'a crash interrupts a call',
  'a rolling update finishes',
  'a call rejects',
  'a skip is reported',
];

export type Source = 'folder' | 'dns' | 'kubernetes';

const leaseMs = 6_000;

/** How early a call may be, according to the manual. */
const earlyMs = 500;

export function simOptionsOf(source: Source, seeds: readonly number[]): SimOptions {
  return { nodes: 0, discovery: { source }, peer: { lease: leaseMs }, seeds, shrink: false };
}

interface Plan {
  readonly trigger: (typeof triggers)[number];
  readonly periodMs: number;
  readonly hasStartupCall: boolean;
  readonly workMsMax: number;
  readonly options: { readonly per: number | string; readonly remember?: number };
}

/** One process. A restart creates a new one. */
interface Caller {
  readonly node: string;
  /** When it crashed, or was told to stop. */
  stoppedAt: number;
  hasCrashed: boolean;
}

interface Call {
  readonly caller: Caller;
  /** A due time or an ID. */
  readonly occurrence: number | string;
  /** The simulation's time, and the caller's. */
  readonly at: number;
  readonly wall: number;
  readonly isStartup: boolean;
  outcome: 'pending' | 'ran' | 'skipped' | 'rejected';
}

interface History {
  readonly callers: Caller[];
  readonly calls: Call[];
  /** The call behind each start of the work. */
  readonly starts: Call[];
  /** The due times of all `job-skipped` warnings. */
  readonly reported: Set<unknown>;
  isOver: boolean;
  /** Notes that the run has reached one of the `goals`. */
  note(goal: string, isReached?: boolean): void;
}

/** Tells the work which call has started it, without relying on the name of its lock. */
const currentCall = new AsyncLocalStorage<Call>();

/**
 * @param overrides options for the singleton, to try the scenario on a different release
 * @returns the `goals` that this seed has reached
 */
export async function playSingletonRule(
  sim: Sim,
  source: Source,
  overrides = {},
): Promise<Set<string>> {
  const { deployment, random } = sim;
  const drawn = drawPlan(sim);
  const plan = { ...drawn, options: { ...drawn.options, ...overrides } };
  const reached = new Set<string>();
  const history: History = {
    callers: [],
    calls: [],
    starts: [],
    reported: new Set(),
    isOver: false,
    note: (goal, isReached = true) => void (isReached && reached.add(goal)),
  };
  const count = random.between(1, 5);
  const skewMs = source === 'folder' ? 0 : random.pick([0, 400, 3_000, 12_000]);
  sim.log(JSON.stringify({ ...plan, count, skewMs }));
  history.note(`a deployment of ${count}`);
  const skewed = new Set<string>();
  deployment.run((process) => {
    if (skewMs > 0 && !skewed.has(process.id))
      sim.node(process.id).clock.jump(random.between(-skewMs, skewMs));
    skewed.add(process.id);
    return serve(sim, { history, plan, process });
  });
  const spreadMs = random.pick([0, 2_000, 15_000]);
  for (let added = 0; added < count; added++)
    deployment.add({ boot: random.between(250, 250 + spreadMs) });
  for (let faults = random.between(1, 2); faults > 0; faults--) {
    await untilStable(sim);
    await sim.sleep(random.between(0, plan.periodMs));
    await injectFault(sim, { history, plan, source });
  }
  await untilStable(sim);
  await sim.sleep(2 * plan.periodMs);
  history.isOver = true;
  const isWaiting = ({ caller, outcome }: Call) => outcome === 'pending' && !caller.hasCrashed;
  await sim.until(() => !history.calls.some(isWaiting), { timeout: 120_000 });
  check(plan, history);
  return reached;
}

function drawPlan({ random }: Sim): Plan {
  const trigger = random.pick(triggers);
  const seconds = random.pick([3, 5, 10]);
  const periodMs = seconds * 1_000;
  const isTimer = trigger === 'timer' || trigger === 'loop';
  const per = isTimer || random.chance(0.3) ? periodMs : `*/${seconds} * * * * *`;
  const overlap = random.pick([{}, {}, { overlap: true }]);
  return {
    trigger,
    periodMs,
    hasStartupCall: random.chance(0.5),
    workMsMax: random.pick([0, 300, 300, 1.5 * periodMs]),
    options: trigger === 'IDs' ? { per: 'id', remember: 3_600_000 } : { per, ...overlap },
  };
}

/** The service that each instance runs. */
async function serve(
  sim: Sim,
  { history, plan, process }: { history: History; plan: Plan; process: SimProcess },
): Promise<void> {
  const { id, peer, signal, sleep } = process;
  const { periodMs, trigger } = plan;
  const upTo = (ms: number): number => Math.floor(process.random() * ms);
  const caller: Caller = { node: id, stoppedAt: Infinity, hasCrashed: false };
  signal.addEventListener('abort', () => {
    caller.stoppedAt = sim.now;
  });
  history.callers.push(caller);
  peer.on('warning', ({ due, type }) => {
    if (type === 'job-skipped') history.reported.add(due?.getTime());
  });
  const work = async (lock: { signal: AbortSignal }): Promise<Call> => {
    const call = currentCall.getStore();
    if (call === undefined) throw new Error('The work has lost the context of its call');
    history.starts.push(call);
    if (plan.workMsMax > 0) await sleep(upTo(plan.workMsMax), { signal: lock.signal });
    return call;
  };
  const register = () => peer.singleton('job', work, plan.options);
  const jobs = trigger === 'handler twice' ? [register(), register()] : [register()];
  const isRunning = (): boolean => !signal.aborted && !history.isOver;
  const callAll = async (fire?: Date | string, isStartup = false): Promise<void> => {
    if (!isRunning()) return;
    const wall = Date.now();
    const time = fire instanceof Date ? fire.getTime() : wall;
    const due = Math.floor((time + earlyMs) / periodMs) * periodMs;
    const occurrence = typeof fire === 'string' ? fire : due;
    const calling = jobs.map(async (job) => {
      const call: Call = { caller, occurrence, at: sim.now, wall, isStartup, outcome: 'pending' };
      history.calls.push(call);
      const result = await currentCall.run(call, job, fire).catch(() => null);
      if (result && result !== call) throw new Error('A call got the result of a different call');
      if (result === null) call.outcome = 'rejected';
      else call.outcome = result ? 'ran' : 'skipped';
    });
    await Promise.all(calling);
  };
  /** A message can reach several instances, and is redelivered for up to 40 s. */
  const messageId = (agoMs: number) => `message ${Math.floor((sim.now - agoMs) / periodMs)}`;

  if (plan.hasStartupCall) void callAll(trigger === 'IDs' ? messageId(0) : undefined, true);
  await sleep(upTo(2) * upTo(periodMs));
  if (trigger === 'timer') {
    const timer = setInterval(() => void callAll(), periodMs);
    signal.addEventListener('abort', () => clearInterval(timer));
    return;
  }
  let due = 0;
  while (isRunning()) {
    if (trigger === 'loop') {
      await callAll();
      await sleep(periodMs);
    } else if (trigger === 'IDs') {
      void callAll(messageId(upTo(2) * upTo(40_000)));
      await sleep(periodMs / 2 + upTo(periodMs));
    } else {
      // Like real schedulers, this one can fire slightly early, and fires late after a pause.
      due = Math.max(due + periodMs, Math.ceil(Date.now() / periodMs) * periodMs);
      await sleep(Math.max(0, due - Date.now() + upTo(40) - 15));
      void callAll(trigger === 'cron with its due time' ? new Date(due) : undefined);
    }
  }
}

/** Waits until all instances are ready, and new links have had time to copy the records. */
async function untilStable(sim: Sim): Promise<void> {
  const isReady = (node: SimNode) => node.isUp && !node.isPaused && node.peer.health().ready;
  while (!sim.deployment.instances.every(isReady)) await sim.sleep(500);
  await sim.sleep(leaseMs / 2);
}

async function injectFault(
  sim: Sim,
  { history, plan, source }: { history: History; plan: Plan; source: Source },
): Promise<void> {
  const { deployment, random } = sim;
  const { instances, voters } = deployment;
  const canCrash = source === 'folder' || instances.length > 1;
  const fault = random.pick(canCrash ? ['pause', 'crash', 'crash', 'roll'] : ['pause', 'roll']);
  if (fault === 'roll') {
    await deployment.roll({ drain: random.pick([0, 5_000]) });
    return history.note('a rolling update finishes');
  }
  const node = random.pick(instances);
  const isCalling = () => {
    const call = history.calls.findLast(({ caller }) => caller.node === node.id);
    return call?.outcome === 'pending' && !call.caller.hasCrashed;
  };
  // A decision takes a few milliseconds, so a fault at a random time would rarely interrupt one.
  if (random.chance(0.6)) {
    // The only voter may decide without any delay.
    const deadline = sim.now + plan.periodMs;
    await sim.until(() => isCalling() || sim.now > deadline, { timeout: 120_000 });
    await sim.sleep(random.next() * random.pick([1, 5, 20]));
  }
  if (fault === 'pause') {
    const ms = random.between(100, 2.5 * leaseMs);
    history.note('a pause outlasts the lease', ms > leaseMs);
    node.pause(ms);
    return await sim.sleep(ms);
  }
  history.note('a voter crashes', voters.includes(node));
  history.note('a crash interrupts a call', isCalling());
  const caller = history.callers.findLast((each) => each.node === node.id);
  if (caller) Object.assign(caller, { hasCrashed: true, stoppedAt: sim.now });
  const network = source === 'folder' ? 'reset' : random.pick(['reset', 'silent'] as const);
  if (random.chance(0.5)) {
    deployment.kill(node.id, { network });
    deployment.add();
  } else {
    node.crash({ network });
    // A power failure loses data in transit. A reboot before the link times out would hide that.
    const downMsMin = network === 'silent' ? 1.5 * leaseMs : 100;
    await sim.sleep(random.between(downMsMin, 2 * leaseMs));
    await node.restart();
  }
}

function check({ trigger }: Plan, history: History): void {
  const { calls, reported, starts } = history;
  const problems: string[] = [];
  for (const [occurrence, all] of Map.groupBy(calls, (call) => call.occurrence)) {
    const [run, ...repeats] = starts.filter((call) => call.occurrence === occurrence);
    const has = (outcome: Call['outcome']) => all.some((call) => call.outcome === outcome);
    // Only a call that a crash has interrupted can still be pending.
    const isExplained = has('pending') || has('rejected') || reported.has(occurrence);
    const story = all.map(({ at, caller, outcome }) => `${caller.node} ${outcome} at ${at} ms`);
    if (repeats.length > 0) problems.push(`${occurrence} started twice: ${story.join(', ')}`);
    if (!run && !isExplained) problems.push(`${occurrence} was lost: ${story.join(', ')}`);
    history.note('a call rejects', has('rejected'));
    history.note('a skip is reported', reported.has(occurrence));
    if (run === undefined) continue;
    history.note('a startup call runs', run.isStartup);
    history.note('an early call runs', typeof occurrence === 'number' && run.wall < occurrence);
    for (const { at, isStartup } of all.filter(({ outcome }) => outcome === 'skipped')) {
      history.note(`${trigger}: a duplicate is skipped`);
      history.note('a startup call is skipped', isStartup);
      history.note('a duplicate comes over a lease later', at > run.at + leaseMs);
      const isGone = run.caller.stoppedAt < at;
      history.note('a duplicate comes after the process that ran it has stopped', isGone);
    }
  }
  if (starts.length === 0) problems.push('the work never started');
  if (problems.length > 0)
    throw new Error(`With the trigger "${trigger}":\n${problems.join('\n')}`);
}
