/** Draws the scenarios of the job comparison from a seed. */

import { Stream } from '../../../../src/sim/world/random.ts';
import { windowOf } from './verdict.ts';

export interface Scenario {
  /** One schedule per job, all due at once, or one singleton that is called with an ID per job. */
  readonly kind: 'schedule' | 'singleton';
  /** Across hosts, the workers are three voters, or members of a voter that has no jobs. */
  readonly layout: 'single-host' | 'voters' | 'members';
  /** Number of instances that get the batch. */
  readonly workers: number;
  readonly jobs: number;
  /** How long each run blocks the event loop. */
  readonly workMs: number;
  /** How long the application blocks each turn of a worker's event loop. */
  readonly busyMs: number;
  readonly roundTripMs: number;
  readonly fault: Fault | null;
}

export interface Fault {
  /** `exit` calls `process.exit()` on SIGTERM. `pause-voter` needs the layout `members`. */
  readonly type: 'kill' | 'exit' | 'pause' | 'pause-voter';
  /** The first worker that starts this many runs causes the fault. */
  readonly atRun: number;
}

/** The part of a scenario that is the same for every seed. */
interface Outline extends Partial<Omit<Scenario, 'fault'>> {
  readonly kind: Scenario['kind'];
  readonly fault: Fault['type'] | null;
}

/** Slow responses tempt a peer to record more runs than its window allows. */
const slowLink = { layout: 'members', roundTripMs: 120, busyMs: 0 } as const;

const outlines: readonly Outline[] = [
  { ...slowLink, kind: 'singleton', fault: 'kill', workers: 1, workMs: 30 },
  { ...slowLink, kind: 'schedule', fault: 'kill', workMs: 30 },
  { ...slowLink, kind: 'singleton', fault: 'kill', workers: 1, workMs: 0, jobs: 300 },
  { kind: 'schedule', fault: 'pause-voter', layout: 'members', workers: 1 },
  ...(['schedule', 'singleton'] as const).flatMap((kind): Outline[] => [
    ...(['kill', 'exit', 'pause'] as const).flatMap((fault): Outline[] => [
      { kind, fault, layout: 'single-host' },
      { kind, fault },
    ]),
    { kind, fault: null, layout: 'single-host' },
  ]),
];

export const scenarioCount: number = outlines.length;

/** Batches are cut to about this duration. */
const batchMsMax = 5_000;

/** @param number from 1 to `scenarioCount`. Each number has its own random stream */
export function drawScenario(seed: number, number: number): Scenario {
  const outline = outlines[number - 1];
  if (outline === undefined) throw new RangeError(`There is no scenario ${number}`);
  const random = Stream.of(seed, `scenario ${number}`);
  const { kind, fault: type } = outline;
  const layout = outline.layout ?? random.pick(['voters', 'members'] as const);
  const workers = outline.workers ?? random.pick(workerCounts(layout, outline));
  const workMs = outline.workMs ?? random.pick([0, 0, 5, 12, 30]);
  const busyMs = outline.busyMs ?? random.pick([0, 0, 20, 50]);
  const roundTripMs =
    outline.roundTripMs ?? (layout === 'single-host' ? 0 : random.pick([0, 25, 120]));
  // A window of runs takes two round trips, a few turns, and up to 50 ms of work.
  const windows = batchMsMax / (2 * roundTripMs + 4 * busyMs + 50);
  const jobsMax = Math.max(30, Math.floor(windows * windowOf(workMs)));
  // After a crash of the only instance, one warning lists the jobs, and names at most 100 of them.
  const isListed = kind === 'schedule' && workers === 1 && (type === 'kill' || type === 'exit');
  const jobs =
    outline.jobs ?? Math.min(jobsMax, isListed ? 100 : Infinity, random.pick([50, 150, 300, 600]));
  // Some worker always reaches this run, and much of the batch is still waiting then.
  const atRun = random.between(2, Math.floor(jobs / workers / 2));
  return {
    kind,
    layout,
    workers,
    jobs,
    workMs,
    busyMs,
    roundTripMs,
    fault: type && { type, atRun },
  };
}

function workerCounts(layout: Scenario['layout'], { fault, kind }: Outline): number[] {
  if (layout === 'voters') return [3];
  if (layout === 'single-host') return [1, 2, 3];
  // A successor knows of a first run only if the crashed member had time to announce it.
  return kind === 'schedule' && fault !== 'pause' ? [2] : [1, 2];
}

export function describeScenario(scenario: Scenario): string {
  const { busyMs, fault, jobs, kind, layout, roundTripMs, workMs, workers } = scenario;
  return [
    `${jobs} ${kind === 'schedule' ? 'schedules' : 'IDs'} of ${workMs} ms`,
    `${workers} ${workers === 1 && layout === 'members' ? 'member' : layout}`,
    ...(busyMs > 0 ? [`${busyMs} ms turns`] : []),
    ...(roundTripMs > 0 ? [`${roundTripMs} ms link`] : []),
    fault ? `${fault.type} at run ${fault.atRun}` : 'no fault',
  ].join(', ');
}
