/**
 * The suite permits: what a semaphore costs, and how well it uses its permits.
 */

import { Children } from '../children.ts';
import type { PermitFlags } from '../flags.ts';
import { type Judged, judged } from '../goals.ts';
import { startMesh } from '../mesh.ts';
import type { Running } from '../running.ts';
import { mediansOf, type Raw } from '../scale/raw.ts';
import { goalTable, rawTable } from '../scale/report.ts';
import { startRedis } from '../servers/services.ts';
import type { Stage } from '../stage.ts';
import { missingFor, skippedLine, startClients } from '../systems.ts';
import { type BacklogFigures, type BacklogTimes, measureBacklog } from './backlog.ts';
import { backlogLoads, freeLoads, permitFigures, rateLoad } from './figures.ts';
import { type FreeCost, type FreeTimes, measureFree } from './free.ts';

/** The content of the line of JSON. */
export interface PermitSummary {
  readonly figures: Readonly<Record<string, Judged>>;
  readonly medians: Raw;
}

interface Times {
  readonly free: FreeTimes;
  readonly backlog: BacklogTimes;
  readonly rate: BacklogTimes;
}

/** One load on one system. Its name is the prefix of its figures. */
interface Step {
  readonly name: string;
  readonly take: (times: Times) => Promise<FreeCost | BacklogFigures>;
}

const fullTimes: Times = {
  free: { forMs: 1_500, callsPerSlice: 50 },
  backlog: { gatherMs: 1_000, forMs: 3_000 },
  rate: { gatherMs: 500, forMs: 3_000 },
};

const quickTimes: Times = {
  free: { forMs: 0, callsPerSlice: 5 },
  backlog: { gatherMs: 100, forMs: 200 },
  rate: { gatherMs: 50, forMs: 100 },
};

export async function runPermits(flags: PermitFlags, { say }: Stage): Promise<PermitSummary> {
  const children = new Children();
  const rounds: Raw[] = [];
  try {
    const steps = await startSteps(flags, { children, say });
    // The warm-up is a whole round. A quick run has no time for it.
    for (let round = flags.quick ? 1 : 0; round <= flags.rounds; round += 1) {
      const startedMs = performance.now();
      const found = await takeRound(steps, flags.quick ? quickTimes : fullTimes, say);
      if (round > 0) rounds.push(found);
      const title = round > 0 ? `round ${round} of ${flags.rounds}` : 'warm-up';
      say(`permits, ${title}: ${((performance.now() - startedMs) / 1_000).toFixed(1)} s`);
    }
  } finally {
    await children.end();
  }
  const medians = mediansOf(rounds);
  const rows = permitFigures.map(({ of, ...row }) => ({
    ...row,
    figure: of(medians),
    rounds: rounds.flatMap((round) => of(round) ?? []),
  }));
  say(`\n${rawTable(medians, rounds)}`);
  say(
    `\n${goalTable(flags.quick ? 'Permits (quick: no warm-up, so unreliable)' : 'Permits', rows)}`,
  );
  const figures = rows.map(({ name, goal, figure }) => [name, judged(goal, figure)] as const);
  return { figures: Object.fromEntries(figures), medians };
}

/** Starts the processes that the measures need. Returns the steps of a round. */
async function startSteps(
  { measures, quick }: PermitFlags,
  stage: Stage,
): Promise<readonly Step[]> {
  const [mesh, rivals] = await Promise.all([
    startMesh(stage.children, { voters: 3 }),
    measures.includes('rate') ? startRivals(stage, quick) : {},
  ]);
  const systems: Readonly<Record<string, Running>> = { lockmesh: mesh, ...rivals };
  // A backlog of 500 takes seconds in code that is not compiled yet.
  const isTaken = ({ permits }: { readonly permits: number }): boolean => !quick || permits !== 500;
  const steps = {
    free: freeLoads.filter(isTaken).map(
      (load): Step => ({
        name: `${load.pattern}${load.permits}`,
        take: ({ free }) => measureFree(mesh, load, free),
      }),
    ),
    backlog: backlogLoads.filter(isTaken).map(
      (load): Step => ({
        name: `backlog${load.permits}`,
        take: ({ backlog }) => measureBacklog(mesh, load, backlog),
      }),
    ),
    rate: Object.entries(systems).map(
      ([name, system]): Step => ({
        name,
        take: ({ rate }) => measureBacklog(system, rateLoad, rate),
      }),
    ),
  };
  return measures.flatMap((name) => steps[name]);
}

/** The clients of redis-semaphore on one Redis, without and with automatic pipelining. */
async function startRivals(
  { children, say }: Stage,
  quick: boolean,
): Promise<Readonly<Record<string, Running>>> {
  const missing = missingFor({ needs: ['redis-server', 'ioredis', 'redis-semaphore'] });
  if (missing.length > 0) {
    say(skippedLine('redis-semaphore', missing));
    return {};
  }
  const [server] = await startRedis(children, 1);
  const { pid, port } = server ?? { pid: 0, port: 0 };
  const start = (pipelines: boolean): Promise<Running> =>
    startClients(children, { type: 'redis-semaphore', port, pipelines }, [pid]);
  if (quick) return { redis: await start(false) };
  const [redis, redisPipelined] = await Promise.all([start(false), start(true)]);
  return { redis, redisPipelined };
}

/** A step that fails has no figures, and the round goes on. */
async function takeRound(steps: readonly Step[], times: Times, say: Stage['say']): Promise<Raw> {
  const found: Record<string, number> = {};
  for (const { name, take } of steps) {
    try {
      const figures = Object.entries(await take(times));
      for (const [figure, value] of figures) found[`${name}.${figure}`] = value;
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error);
      say(`permits: ${name} failed: ${text.split('\n')[0]}`);
      process.exitCode = 1;
    }
  }
  return found;
}
