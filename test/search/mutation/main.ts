/** `npm run test:mutation`: shows that a simulation, a trace or real processes kill each mutant. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { unprovenEnds } from '../../support/machine/unproven-ends.ts';
import { projectRoot } from '../../support/project-root.ts';
import { printAndExit, select, selectionFlags } from '../../support/run-cases.ts';
import { ofDiscovery, ofFixedVoters, runsOf } from '../campaign/stories.ts';
import { allSeries } from '../sweep/sweep.ts';
import { type Bug, bugNamed, bugs, onWindows } from './mutants.ts';
import { plant } from './mutate.ts';
import { playCase, withBuild } from './real-processes.ts';
import { type Finding, type Run, search } from './search.ts';
import { Thread } from './thread.ts';

const usage = `Usage: npm run test:mutation -- [--list] [--only TEXT]… [--workers N] [NAME…]
       npm run test:mutation -- --search [--seeds N] [--story TEXT] NAME…`;

process.once('uncaughtException', ({ message }) => {
  console.error(`${message}\n${usage}`);
  process.exit(2);
});

const { values: flags, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    ...selectionFlags,
    search: { type: 'boolean', default: false },
    seeds: { type: 'string', default: '1000' },
    story: { type: 'string', default: '' },
    workers: { type: 'string', default: '2' },
  },
});
if (flags.help) printAndExit([usage]);
const campaign = 'test/search/mutation/failing-run.ts';
const traces = 'test/search/mutation/failing-trace.ts';
const seedsFile = join(projectRoot(), 'test/search/mutation/seeds.json');
const searchedCount = flags.search ? countOf('seeds') : 0;
const chosen = select(names.length > 0 ? names.map(bugNamed) : bugs.filter(isPlayedHere), flags);
const queue = chosen.values();
const found: Bug[] = [];
/** Many bugs share a seed, which runs without a bug only once. */
const soundRuns = new Map<string, ReturnType<Run>>();
/** The traces have no chance in them. This seed stands for playing them all. */
const allTraces = 'traces';

await Promise.all(Array.from({ length: countOf('workers') }, work));
printTable();
process.exitCode = found.length === chosen.length ? 0 : 1;

async function work(): Promise<void> {
  const sound = { campaign: new Thread(campaign), traces: new Thread(traces) };
  const withoutBug: Run = (seed) => {
    const run =
      soundRuns.get(seed) ?? runIn(seed === allTraces ? sound.traces : sound.campaign)(seed);
    soundRuns.set(seed, run);
    return run;
  };
  for (const bug of queue) {
    const result = await tryBug(bug, withoutBug).catch((error) => `BROKEN: ${error.message}`);
    console.log(`${bug.name.padEnd(34)} ${bug.check.padEnd(14)} ${result}`);
  }
  await Promise.all([sound.campaign.close(), sound.traces.close()]);
}

async function tryBug(bug: Bug, withoutBug: Run): Promise<string> {
  const changes = plant(bug);
  // The compiler is slow, so it checks only a new bug. check-types.slow.test.ts checks them all.
  if (flags.search) (await import('./check-types.ts')).checkTypes(changes);
  if (bug.check in unprovenEnds) {
    const withBug: Run = (name) => withBuild(changes, (build) => playCase(name, build));
    const finding = await search(bug.check, [bug.check], { withBug, withoutBug: playCase });
    if (finding.seed === null) return describe(finding);
    found.push(bug);
    return 'with real processes';
  }
  const isForTraces = bug.check === 'traces';
  const seeds = new Set(isForTraces ? [allTraces] : seedsOf(bug));
  if (seeds.size === 0) return 'NO SEED: run with --search';
  const thread = new Thread(isForTraces ? traces : campaign, changes);
  const finding = await search(bug.check, seeds, { withBug: runIn(thread), withoutBug });
  await thread.close();
  if (finding.seed !== null) {
    found.push(bug);
    if (flags.search && !isForTraces) record(bug, finding.seed);
  }
  return describe(finding);
}

function seedsOf(bug: Bug): readonly string[] {
  const recorded = readSeeds()[bug.name];
  const isOfDiscovery =
    bug.rules.some((rule) => rule.startsWith('13') || rule === '14.7') ||
    runsOf(ofFixedVoters, flags.story).length === 0;
  const runs = runsOf(isOfDiscovery ? ofDiscovery : ofFixedVoters, flags.story, searchedCount);
  const series = flags.search && isOfDiscovery ? allSeries : [];
  const searched = [...runs, ...series.filter((name) => name.includes(flags.story))];
  return recorded === undefined ? searched : [recorded, ...searched];
}

/** test/search/model-checker/mutants.long.test.ts and test/system/windows run the other bugs. */
function isPlayedHere({ check }: Bug): boolean {
  return check !== 'explorer' && !check.startsWith(onWindows);
}

function runIn(thread: Thread): Run {
  return (seed) => thread.call('failureOf', [seed]);
}

function readSeeds(): Record<string, string> {
  return JSON.parse(readFileSync(seedsFile, 'utf8'));
}

function record(bug: Bug, seed: string): void {
  const known = bugs.map(({ name }) => name).sort();
  writeFileSync(seedsFile, `${JSON.stringify({ ...readSeeds(), [bug.name]: seed }, known, 2)}\n`);
}

function describe({ seed, message, others }: Finding): string {
  if (seed === allTraces) return `trace ${message}`;
  const lines = [seed === null ? 'NOT FOUND' : `seed ${seed}`];
  for (const other of others) {
    const alike = others.filter(({ check }) => check === other.check);
    if (other !== alike[0]) continue;
    const [headline] = other.message.split('\n');
    lines.push(`    ${other.check} × ${alike.length}, first at seed ${other.seed}: ${headline}`);
  }
  return lines.join('\n');
}

function printTable(): void {
  console.log('\n| check | bugs | names |\n| --- | --- | --- |');
  for (const check of new Set(found.map((bug) => bug.check).sort())) {
    const own = found.filter((bug) => bug.check === check).map(({ name }) => name);
    console.log(`| ${check} | ${own.length} | ${own.sort().join(', ')} |`);
  }
  console.log(`\nFound ${found.length} of ${chosen.length} planted bugs.`);
  const missed = chosen.filter((bug) => !found.includes(bug)).map(({ name }) => name);
  if (missed.length > 0) console.log(`Not found: ${missed.join(' ')}`);
}

function countOf(flag: 'seeds' | 'workers'): number {
  if (/^[1-9]\d*$/.test(flags[flag])) return Number(flags[flag]);
  throw new Error(`--${flag} must be a whole number from 1, received ${flags[flag]}`);
}
