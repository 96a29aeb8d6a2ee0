/**
 * The suite permits: what a semaphore costs, and how well it uses its permits.
 */

import { withChildren } from '../children.ts';
import type { PermitFlags } from '../flags.ts';
import { startMesh } from '../mesh.ts';
import type { Running } from '../running.ts';
import type { Raw } from '../scale/raw.ts';
import { rawTable } from '../scale/report.ts';
import { startRedis } from '../servers/services.ts';
import type { Stage } from '../stage.ts';
import { type Step, type Summary, summarizeRounds, takeRound } from '../steps.ts';
import { missingFor, skippedLine, startClients } from '../systems.ts';
import { type BacklogTimes, measureBacklog } from './backlog.ts';
import { startCapacity } from './capacity.ts';
import { backlogLoads, freeLoads, permitFigures, rateLoad } from './figures.ts';
import { type FreeTimes, measureFree } from './free.ts';

interface Times {
  readonly free: FreeTimes;
  readonly backlog: BacklogTimes;
  readonly rate: BacklogTimes;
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

export async function runPermits(flags: PermitFlags, { say }: Stage): Promise<Summary> {
  const rounds: Raw[] = [];
  await withChildren(async (children) => {
    const steps = await startSteps(flags, { children, say });
    // The warm-up is a whole round. A quick run has no time for it.
    if (!flags.quick) await takeRound('permits, warm-up', steps, say);
    for (let round = 1; round <= flags.rounds; round += 1) {
      // Alternating the order spreads any drift in the machine's speed over all systems.
      const ordered = round % 2 === 1 ? steps : [...steps].reverse();
      rounds.push(await takeRound(`permits, round ${round} of ${flags.rounds}`, ordered, say));
    }
  });
  const heading = flags.quick ? 'Permits (quick: no warm-up, so unreliable)' : 'Permits';
  const { summary, table } = summarizeRounds(heading, permitFigures, rounds);
  say(`\n${rawTable(summary.medians, rounds)}`);
  say(`\n${table}`);
  return summary;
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
  const { free, backlog, rate } = quick ? quickTimes : fullTimes;
  const steps = {
    free: freeLoads.filter(isTaken).map(
      (load): Step => ({
        name: `${load.pattern}${load.permits}`,
        take: () => measureFree(mesh, load, free),
      }),
    ),
    backlog: backlogLoads.filter(isTaken).map(
      (load): Step => ({
        name: `backlog${load.permits}`,
        take: () => measureBacklog(mesh, load, backlog),
      }),
    ),
    rate: Object.entries(systems).map(
      ([name, system]): Step => ({
        name,
        take: () => measureBacklog(system, rateLoad, rate),
      }),
    ),
    capacity: measures.includes('capacity') ? await startCapacity(stage, quick) : [],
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
