/**
 * Runs a scenario once, with one seed:
 *
 *     nodes start ──▶ all are ready ──▶ faults and scenario begin ──▶ return or failure
 *
 * Clocks, timers and sockets are simulated (see src/sim/node-apis).
 */

import { formatMs } from '../../peer/api/words.ts';
import { describeStep } from '../faults/describe-fault.ts';
import type { JobWrites } from '../faults/unretried-runs.ts';
import { requireOwnPeer } from '../guards/escapes.ts';
import { runGuarded } from '../guards/guards.ts';
import type { ResolvedSim } from '../options/resolve-sim.ts';
import { Sim } from '../scenario/sim.ts';
import { callReal } from '../state/call-real.ts';
import type { GoalTracker } from '../state/goal-tracker.ts';
import { RunState, type RunStateFailure, type RunStateSetup } from '../state/run-state.ts';
import { SimHangError } from '../state/sim-errors.ts';
import { type Halt, tasksMax, tasksPerInstantMax } from '../world/kernel.ts';
import { type Clock, runOn, type Simulation } from '../world/run-context.ts';
import type { Task } from '../world/schedule.ts';

/** The body of a simulated test. It is called once per run. If it throws, the run fails. */
export type Scenario = (sim: Sim) => void | Promise<void>;

/** The inputs of one run. */
export interface RunSetup extends RunStateSetup {
  readonly sim: ResolvedSim;
  /** Called with each event. */
  readonly onTask?: (task: Task, count: number) => void;
}

/** The result of a run. Identical runs have equal results. */
export interface OneRun {
  readonly seed: number;
  readonly failure: RunStateFailure | null;
  /** The last events before the failure. Empty if the run passed. */
  readonly events: readonly string[];
  /** The application's log lines and requests, with the faults. Empty if the run passed. */
  readonly notes: readonly string[];
  /** Descriptions of the scheduled faults. Empty if the run passed. */
  readonly faults: readonly string[];
  /** What to print if the simulation passes, by topic. */
  readonly notices: ReadonlyMap<string, string>;
  /** Whether real timing in PostgreSQL has mattered, so that a rerun may differ. */
  readonly hasDatabaseRace: boolean;
  readonly hasSeenRequest: boolean;
  /** For each job without retries, what its runs have written. */
  readonly unretriedWrites: ReadonlyMap<string, JobWrites>;
  readonly simulatedMs: number;
  readonly grants: number;
  readonly grantsUnderFault: number;
  readonly keepAlives: number;
  readonly messages: number;
  readonly tasks: number;
  /** Whether a simulated process exited with a non-zero code. */
  readonly hasErrorExit: boolean;
  readonly goalTracker: GoalTracker;
  readonly hash: string;
  readonly checkpoints: readonly string[];
}

/** Maximum number of events in a failure report. */
const eventsMax = 40;

/** Runs a scenario once. An error from the scenario is returned in `failure`, not thrown. */
export async function runSeed(setup: RunSetup, scenario: Scenario): Promise<OneRun> {
  const { sim, onTask } = setup;
  const runState = new RunState(sim, setup);
  const { kernel } = runState.world;
  kernel.onTask = onTask ?? null;
  runState.world.callLoopDetector.onEndlessLoop = (name, count, site) => {
    const why =
      `Possible infinite loop: your code made more than ${count} API calls without virtual ` +
      `time advancing. The last call was made on node ${name}, at ${site}. ` +
      'If this is a retry loop, sleep between attempts.';
    runState.fail('hang', hangError(runState, why));
  };
  const play = (): Promise<Halt | null> => {
    let isOver = false;
    kernel.noteMicrotasks();
    startAndRun(runState, scenario).then(
      () => {
        isOver = true;
      },
      (error: unknown) => runState.fail('scenario', error),
    );
    return kernel.run(() => isOver || runState.failure !== null, sim.timeoutMs * 1_000);
  };
  const trueTime: Clock = { ...runState.outsideClock, isScenario: true };
  const onViolation = (error: Error): void => runState.fail('real world', error);
  const simulation = simulationOf(runState);
  const onUncaught = (error: unknown, node: string | undefined): void => {
    if (simulation.hasEnded && runState.failure === null) throw error;
    runState.fail(node === undefined ? 'scenario' : `node ${node}`, error);
  };
  const context = { onUncaught, simulation };
  const halt = await runGuarded(() => runOn(trueTime, play), onViolation, context);
  simulation.hasEnded = true;
  if (halt !== null) runState.fail('hang', hangError(runState, whyHalted(runState, halt)));
  runState.end();
  await runState.tcp.close();
  return reportOf(runState, setup);
}

function simulationOf(runState: RunState): Simulation {
  const { serviceChecks, tcp } = runState;
  return {
    tcp,
    hasEnded: false,
    real: (what, action) => callReal(runState, action, what),
    onImmediate: () => runState.world.kernel.noteImmediate(),
    onCreatePeer: (options) => serviceChecks.onCreatePeer(options),
    onPeerUsed: requireOwnPeer,
    takeExitCode: () => serviceChecks.takeExitCode(),
  };
}

async function startAndRun(runState: RunState, scenario: Scenario): Promise<void> {
  const sim = new Sim(runState);
  const started = runState.hosts.filter(({ isGone }) => !isGone).map((host) => host.start());
  if (runState.options.isCold) {
    for (const start of started) start.catch((error: unknown) => runState.fail('scenario', error));
  } else {
    const wait = runState.waits.begin(null, 'is waiting for all peers to be ready');
    const peers = await Promise.all(started);
    await Promise.all(peers.map((peer) => peer.ready()));
    runState.waits.end(wait);
  }
  runState.arm();
  await scenario(sim);
}

function whyHalted(runState: RunState, halt: Halt): string {
  const limit = formatMs(runState.options.timeoutMs);
  const whys: Readonly<Record<Halt, string>> = {
    'nothing-left':
      'The scenario has not finished, but no events are left to run. ' +
      'Check for a promise that never settles.',
    standstill: `Possible infinite loop: over ${tasksPerInstantMax} events ran at the same instant`,
    'task-limit': `The scenario exceeded the limit of ${tasksMax} simulated events`,
    'time-limit':
      `The scenario did not finish within ${limit} of virtual time. ` +
      'If it needs longer, raise the "timeout" option of the simulation.',
  };
  return whys[halt];
}

function hangError(runState: RunState, why: string): SimHangError {
  const nodes = runState.hosts.map(({ name, peer, machine }) => {
    const state = peer === null ? 'down' : peer.status().state;
    return `${name} is ${state}${machine.isPaused ? ' (paused)' : ''}`;
  });
  return new SimHangError(why, { nodes, waits: runState.waits.describe() });
}

function reportOf(runState: RunState, { steps }: RunSetup): OneRun {
  const { failure, grants, seed, trail, goalTracker } = runState;
  const { delivered, effects, kernel, nowMs } = runState.world;
  const placed = steps.flatMap((step) => runState.faultSchedule.versionsOf(step));
  const nameOf = (host: number): string => runState.hosts[host]?.name ?? String(host);
  return {
    seed,
    failure,
    goalTracker,
    events: failure === null ? [] : trail.last(eventsMax),
    notes: failure === null ? [] : runState.applicationLog.lines(),
    faults: failure === null ? [] : placed.map((step) => describeStep(step, nameOf)),
    notices: runState.serviceChecks.notices,
    hasDatabaseRace: runState.hasDatabaseRace,
    hasSeenRequest: runState.points.hasSeenRequest,
    unretriedWrites: runState.faultSchedule.unretriedWrites,
    simulatedMs: failure?.atMs ?? nowMs,
    grants: grants.count,
    grantsUnderFault: grants.underFault,
    keepAlives: delivered.keepAlives,
    messages: delivered.messages,
    tasks: kernel.taskCount,
    hasErrorExit: effects.of('processes exited with an error') > 0,
    hash: kernel.hash.digest,
    checkpoints: kernel.checkpoints,
  };
}
