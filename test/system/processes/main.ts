/** `npm run test:faults`: real processes under faults. See docs/internals/faults.md. */

import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { cacheChildProcesses } from '../../support/compile-cache.ts';
import { lastRelease, type Release } from '../../support/released.ts';
import { printAndExit, select, selectionFlags } from '../../support/run-cases.ts';
import { busyService } from './busy/service.ts';
import type { Case } from './case.ts';
import { changes } from './changes.ts';
import { discoveryCases } from './discovery/cases.ts';
import { times } from './discovery/fleet.ts';
import { deployments } from './discovery/kubernetes.ts';
import { ordinaryDay } from './discovery/ordinary-day.ts';
import { setUps } from './discovery/set-ups.ts';
import { jobComparison } from './job-comparison/comparison.ts';
import { scenarioCount } from './job-comparison/scenarios.ts';
import { jobWeek } from './job-week.ts';
import { manyJobs } from './many-jobs.ts';
import { Mesh, type MeshCase } from './mesh.ts';
import { randomFaults } from './random-faults.ts';
import { realScale } from './scale-real.ts';
import { simulatedScale, sizes } from './scale-simulated.ts';
import { crowd, scenarios } from './scenarios.ts';
import { soak } from './soak/soak.ts';

const usage = `\
Usage: npm run test:faults -- [FLAG…]

  --suite NAME    random: all kinds of lock under random faults (the default)
                  kinds: all kinds of lock, without faults
                  scenarios: single faults with a known outcome
                  changes: all kinds of lock, while the voters change 100 times
                  jobs: a week of a nightly job, and 5,000 jobs that are due at once
                  job-comparison: batches of jobs under faults, next to the last release
                  busy: a service with a saturated thread pool, through restarts
                  scale: large meshes, simulated and real
                  discovery: instances that come and go, behind a real DNS server
                  ordinary-day: deploys, pauses and NAT, which must not stop the mesh
                  set-ups: mounts, addresses and names that could cause a split brain
                  kubernetes: the Deployments of examples/deploy, with a real control plane
                  crowd: 200 instances with discover, which start at once
                  soak: instances come and go, and memory must stay flat
  --seconds N     how long the callers work (random: 60, kinds: 4, soak: 1800)
  --seed N        seeds the faults and the calls (default: random)
  --list          prints the names of the cases of the suite
  --only TEXT     runs the cases whose name contains the text
  --little        runs changes, job-comparison, scale and crowd in sizes that take seconds
  --scenario N    runs only this scenario of job-comparison
  --defaults      runs discovery with the default lease and discoveryDelay
  --last-release  runs busy on the last release, for comparison
  --verbose       prints the log of each peer of discovery, ordinary-day and crowd
  --trace DIR     where real peers without discover record their steps, for lockmesh trace

The suites from discovery to crowd create network namespaces, so they need root on Linux.`;

const options = {
  ...selectionFlags,
  defaults: { type: 'boolean' },
  'last-release': { type: 'boolean' },
  little: { type: 'boolean' },
  scenario: { type: 'string' },
  seconds: { type: 'string' },
  seed: { type: 'string', default: String(randomInt(1e6)) },
  suite: { type: 'string', default: 'random' },
  trace: { type: 'string' },
  verbose: { type: 'boolean' },
} as const;

cacheChildProcesses();
try {
  const { runs, seed, suite } = readFlags();
  console.log(`Suite ${suite}, seed ${seed}`);
  // These suites mostly wait for leases, so several cases run at a time.
  const length =
    { jobs: 2, scenarios: 4, discovery: 4, 'ordinary-day': 5, 'set-ups': 4 }[suite] ?? 1;
  const light = runs.filter(({ isHeavy }) => !isHeavy);
  const lanes = Array.from({ length }, async () => {
    for (let run = light.shift(); run !== undefined; run = light.shift()) await perform(run);
  });
  await Promise.all(lanes);
  for (const run of runs) if (run.isHeavy) await perform(run);
} catch (error) {
  console.error(`${(error as Error).message}\n\n${usage}`);
  process.exitCode = 2;
}
process.exit(); // a failed run leaves timers

function readFlags(): { runs: Case[]; seed: number; suite: string } {
  const { values } = parseArgs({ options });
  const { defaults, help, little, suite, trace } = values;
  if (help) printAndExit([usage]);
  const seed = wholeNumber('--seed', values.seed, [0, 2 ** 32 - 1]);
  const secondsText = values.seconds ?? { kinds: '4', soak: '1800' }[suite] ?? '60';
  const seconds = wholeNumber('--seconds', secondsText, [1, suite === 'soak' ? 7_200 : 600]);
  const discovers = /^(discovery|ordinary-day|set-ups|kubernetes|crowd|soak)$/.test(suite);
  assert(trace === undefined || !discovers, `The suite ${suite} records no trace. Remove --trace`);
  const real = (each: MeshCase): Case => {
    return { name: each.name, run: () => Mesh.run({ ...each, seed, trace }, each.run) };
  };
  const size = little ? sizes.little : sizes.full;
  const plan = { times: defaults ? times.defaults : times.short };
  const suites = new Map([
    ['random', [real(randomFaults(seconds, seed))]],
    ['kinds', [real(crowd(seconds))]],
    ['scenarios', scenarios.map(real)],
    ['changes', [real(changes(little ? 10 : 100))]],
    ['jobs', [jobWeek(1), jobWeek(2), { ...real(manyJobs), isHeavy: true }]],
    ['job-comparison', [jobComparison(seed, scenarioNumbers(values.scenario, suite, little))]],
    ['busy', [busyService(releaseOf(values['last-release'], suite))]],
    ['scale', [...simulatedScale(size), ...realScale(size).map(real)]],
    ['discovery', discoveryCases(plan)],
    ['ordinary-day', ordinaryDay(plan)],
    ['set-ups', [...setUps]],
    ['kubernetes', [...deployments]],
    ['soak', [soak(seconds, seed)]],
  ]);
  const runs = suites.get(suite);
  assert(runs, `--suite must be one of ${[...suites.keys()].join(', ')}, received "${suite}"`);
  return { runs: select(runs, values, 'Each --suite has its own cases.'), seed, suite };
}

function releaseOf(isWanted: boolean | undefined, suite: string): Release | undefined {
  if (!isWanted) return undefined;
  assert(suite === 'busy', `The suite ${suite} runs only the current code. Remove --last-release`);
  return lastRelease;
}

function scenarioNumbers(text: string | undefined, suite: string, isLittle = false): number[] {
  if (text === undefined)
    return Array.from({ length: isLittle ? 2 : scenarioCount }, (_, at) => at + 1);
  assert(suite === 'job-comparison', `The suite ${suite} has no numbered scenarios. Use --only`);
  return [wholeNumber('--scenario', text, [1, scenarioCount])];
}

function wholeNumber(flag: string, text: string, [min, max]: [number, number]): number {
  const isValid = /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max;
  assert(isValid, `${flag} must be a whole number from ${min} to ${max}, received "${text}"`);
  return Number(text);
}

async function perform({ name, run }: Case): Promise<void> {
  const startedAt = performance.now();
  try {
    const summary = await run();
    const seconds = Math.round((performance.now() - startedAt) / 1_000);
    console.log(`ok      ${name} (${summary}, ${seconds} s)`);
  } catch (error) {
    console.error(`FAILED  ${name}\n${error instanceof Error ? error.stack : error}`);
    process.exitCode = 1;
  }
}
