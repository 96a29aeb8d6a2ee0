/** Two instances with scheduled jobs lose their only voter around a due time. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Fleet, first, times } from './fleet.ts';
import type { Page } from './logbook.ts';
import { jobIntervalMs } from './probe.ts';

interface Pair {
  readonly voter: Page;
  readonly member: Page;
  /** The next due time of the jobs. */
  readonly due: number;
}

export const lostVoterJobCases: Record<string, () => Promise<unknown>> = {
  'a job is not repeated after its cut-off voter exits': withPair(async (fleet, pair) => {
    await fleet.cutOff([pair.voter], 'drop');
    await runAndExit(fleet, pair);
    await requireReport(fleet, pair);
  }),
  'a job is not repeated after its voter exits beside a paused member': withPair(
    async (fleet, pair) => {
      const { child } = fleet.instance(pair.member);
      child.kill('SIGSTOP');
      await runAndExit(fleet, pair);
      child.kill('SIGCONT');
      await requireReport(fleet, pair);
    },
  ),
  'a job starts late after its voter crashes': withPair(async (fleet, pair) => {
    // The bootstrap takes longer than a lease, so it ends after the due time.
    await sleep(pair.due - fleet.times.lease - Date.now());
    await fleet.end(pair.voter, 'SIGKILL');
    fleet.discard(pair.voter);
    await requireRecovery(fleet, pair);
    assert(hasRun(pair.member, 'default', pair.due), 'The default job has skipped its run');
  }),
};

/** Always uses the short times, because the default bootstrap outlasts the jobs' interval. */
function withPair(play: (fleet: Fleet, pair: Pair) => Promise<void>): () => Promise<unknown> {
  const work = async (fleet: Fleet): Promise<void> => play(fleet, await startPair(fleet));
  return () => Fleet.run({ load: 'jobs', times: times.short }, work);
}

/** Returns two lease periods before a due time, so that a link can time out by then. */
async function startPair(fleet: Fleet): Promise<Pair> {
  const { logbook } = fleet;
  // A run that is due during the cold start would rightly be reported as late.
  await sleep(jobIntervalMs - (Date.now() % jobIntervalMs));
  await fleet.coldStart(2);
  const due = Math.ceil((Date.now() + 2 * fleet.times.lease) / jobIntervalMs) * jobIntervalMs;
  await sleep(due - 2 * fleet.times.lease - Date.now());
  return { voter: first(logbook.voters()), member: first(logbook.members()), due };
}

async function runAndExit(fleet: Fleet, { due, voter }: Pair): Promise<void> {
  await fleet.logbook.until('the voter runs the job', () => hasRun(voter, 'default', due));
  await fleet.stop(voter);
}

/** Waits until the member has run the job with retries late, and the default job's next run. */
async function requireRecovery({ logbook }: Fleet, { due, member }: Pair): Promise<void> {
  const next = due + jobIntervalMs;
  await logbook.until('the job with retries starts', () => hasRun(member, 'retried', due));
  await logbook.until('the default job resumes', () => hasRun(member, 'default', next));
}

async function requireReport(fleet: Fleet, pair: Pair): Promise<void> {
  const { due, member } = pair;
  await requireRecovery(fleet, pair);
  assert(!hasRun(member, 'default', due), 'The member has repeated the run of the default job');
  const isReported = member.incidents.some((it) => {
    return it.code === 'job-skipped' && it.job === 'default' && it.due === due;
  });
  assert(isReported, 'The member has skipped the run without a warning');
}

function hasRun({ runs }: Page, job: string, due: number): boolean {
  return runs.some((run) => run.job === job && run.due === due);
}
