/** `npm run sim`: runs many seeds of the campaign, or explains one. */

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { goalNames } from '../../src/sim/checks/goals.ts';
import {
  formatTrace,
  SimFailure,
  type SimReport,
  type Trace,
  traceToHtml,
} from '../../src/sim/index.ts';
import { rolloutGoals } from './operator.ts';
import { permitGoals } from './permits.ts';
import { readerGoal } from './readers.ts';
import { discoverySeeds, runSeed, titleOf } from './scenario.ts';
import type { Outcome } from './worker.ts';

const usage = `Usage: npm run sim -- [--seeds N] [--from SEED|--discovery] [--story TEXT] [--twice]
       npm run sim -- --seed SEED [--twice] [--trace FILE] [--html FILE]`;

/** From so many seeds on, the campaign must reach every goal, and grant enough under faults. */
const goalSeeds = 2_000;
const underFaultMin = 0.2;
const goals = [...goalNames, ...permitGoals, ...rolloutGoals, readerGoal];

const flags = readFlags();
const problems = flags.seed === undefined ? await campaign() : await explain(countOf('seed'));
for (const problem of problems) console.log(problem);
process.exitCode = problems.length > 0 ? 1 : 0;

/** Runs one seed. A failure shows the fewest random faults that cause it. */
async function explain(seed: number): Promise<readonly string[]> {
  if (flags.discovery || flags.from || flags.seeds || flags.story)
    refuse('--seed runs one seed: remove --discovery, --from, --seeds and --story');
  const title = `Seed ${seed}: ${titleOf(seed)}`;
  const trace = (events: Trace): void => {
    if (flags.trace) writeFileSync(flags.trace, formatTrace(events));
    if (flags.html) writeFileSync(flags.html, traceToHtml(events, { title }));
  };
  console.log(title);
  try {
    return summarize([await runSeed(seed, { trace, twice: flags.twice })]);
  } catch (error) {
    if (!(error instanceof SimFailure)) return [String(error)];
    return [error.message.replace(error.repeat, `npm run sim -- --seed ${seed}`)];
  }
}

async function campaign(): Promise<readonly string[]> {
  if (flags.trace || flags.html) refuse('--trace and --html record one run: add --seed');
  if (flags.discovery && flags.from) refuse('--discovery sets the first seed: remove --from');
  const from = flags.discovery ? discoverySeeds.from : countOf('from', '1');
  const all = Array.from({ length: countOf('seeds', '500') }, (_, at) => from + at);
  const chosen = all.filter((seed) => titleOf(seed).includes(flags.story));
  if (chosen.length === 0) refuse(`No story of these seeds has "${flags.story}" in its title`);
  const seeds = chosen.values();
  const reports: SimReport[] = [];
  const failed: number[] = [];
  const gaps = new Map<string, number>();
  const work = async (): Promise<void> => {
    const worker = new Worker(new URL('./worker.js', import.meta.url), { workerData: flags });
    for (const seed of seeds) {
      worker.postMessage(seed);
      const outcome: Outcome = (await once(worker, 'message'))[0];
      if ('check' in outcome) {
        failed.push(seed);
        console.log(`Seed ${seed} (${titleOf(seed)}) fails ${outcome.check}: ${outcome.message}`);
        continue;
      }
      reports.push(outcome);
      const [title, { gapMs }] = [titleOf(seed), outcome];
      if (gapMs !== undefined) gaps.set(title, Math.max(gaps.get(title) ?? 0, gapMs));
    }
    await worker.terminate();
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  for (const [title, ms] of [...gaps].sort()) {
    console.log(`  ${title}: at most ${(ms / 1_000).toFixed(1)} s without a grant`);
  }
  const needsGoals = flags.story === '' && from < discoverySeeds.from;
  const missed = summarize(reports, needsGoals);
  console.log(`seeds: ${reports.length} passed, ${failed.length} failed`);
  return failed.length === 0 ? missed : [`To see why: npm run sim -- --seed ${failed[0]}`];
}

/** Prints what happened. @returns what so many seeds should have reached, and have not */
function summarize(reports: readonly SimReport[], needsGoals = false): readonly string[] {
  const sum = (of: (report: SimReport) => number | undefined): number => {
    return reports.reduce((total, report) => total + (of(report) ?? 0), 0);
  };
  for (const effect of new Set(reports.flatMap(({ effects }) => Object.keys(effects)).sort())) {
    console.log(`  ${effect}: ${sum(({ effects }) => effects[effect])}`);
  }
  const grants = sum((report) => report.grants);
  const underFault = sum((report) => report.grantsUnderFault);
  const reached = new Set(reports.flatMap(({ witnessed }) => witnessed));
  console.log(`${Math.round(sum(({ simulatedMs }) => simulatedMs) / 1_000)} s simulated`);
  console.log(`${grants} grants, ${underFault} of them under a fault`);
  console.log(
    `${goals.filter((goal) => reached.has(goal)).length} of ${goals.length} goals reached`,
  );
  if (reports.length < goalSeeds || !needsGoals) return [];
  const missed = goals.filter((goal) => !reached.has(goal)).map((goal) => `Not reached: ${goal}`);
  return underFault < underFaultMin * grants ? [...missed, 'Too few grants under a fault'] : missed;
}

function readFlags() {
  try {
    return parseArgs({
      options: {
        discovery: { type: 'boolean', default: false },
        from: { type: 'string' },
        html: { type: 'string' },
        seed: { type: 'string' },
        seeds: { type: 'string' },
        story: { type: 'string', default: '' },
        trace: { type: 'string' },
        twice: { type: 'boolean', default: false },
      },
    }).values;
  } catch (error) {
    return refuse(error instanceof Error ? error.message : String(error));
  }
}

function countOf(flag: 'from' | 'seed' | 'seeds', usual = ''): number {
  const text = flags[flag] ?? usual;
  if (/^[1-9]\d{0,7}$/.test(text)) return Number(text);
  return refuse(`--${flag} must be a whole number from 1 to 99999999, received ${text}`);
}

function refuse(why: string): never {
  console.error(`${why}\n${usage}`);
  process.exit(2);
}
