/** `npm run test:sweep`: injects each kind of fault at each step of a simulated bootstrap. */

import { parseArgs } from 'node:util';
import { printAndExit, select, selectionFlags } from '../../support/run-cases.ts';
import { mutantNamed } from '../mutation/mutants.ts';
import { findKiller, safetyMutants } from './mutants.ts';
import { play } from './play.ts';
import { allSeries, faultPairs, singleFaults } from './sweep.ts';

const usage = `Usage: npm run test:sweep -- [--list] [--only TEXT]… [--pairs N [--seed N]]
       npm run test:sweep -- --run SCOPE[/FAULT@STEP]…
       npm run test:sweep -- --mutants [--only TEXT]… [NAME…]`;

process.once('uncaughtException', ({ message }) => {
  console.error(`${message}\n${usage}`);
  process.exit(2);
});

const { values: flags, positionals: names } = parseArgs({
  allowPositionals: process.argv.includes('--mutants'),
  options: {
    ...selectionFlags,
    mutants: { type: 'boolean' },
    pairs: { type: 'string' },
    run: { type: 'string' },
    seed: { type: 'string', default: '1' },
  },
});
if (flags.help) printAndExit([usage]);
const listed = allSeries.map((name) => ({ name }));
const selected = select(listed, flags).map(({ name }) => name);

if (flags.run !== undefined) await replay(flags.run);
else if (flags.mutants) await tryMutants();
else await sweep();

async function sweep(): Promise<void> {
  let total = 0;
  let failed = 0;
  for (const series of selected) {
    const startedAt = performance.now();
    const verdicts =
      flags.pairs === undefined
        ? singleFaults(series)
        : faultPairs(series, countOf('pairs'), countOf('seed'));
    let runs = 0;
    for await (const { failure, run } of verdicts) {
      runs++;
      if (failure === null) continue;
      failed++;
      console.log(`FAIL  ${run} (${failure.check}) ${failure.message}`);
    }
    total += runs;
    const seconds = (performance.now() - startedAt) / 1_000;
    console.log(`${series.padEnd(40)} ${runs} runs, ${seconds.toFixed(1)} s`);
  }
  console.log(`\n${failed} of ${total} runs failed.`);
  if (failed === 0) return;
  console.log('Replay one with: npm run test:sweep -- --run NAME');
  process.exitCode = 1;
}

async function replay(run: string): Promise<void> {
  const { failure, steps } = await play(run);
  for (const [step, [description, at]] of [...steps].entries()) {
    console.log(`${String(step).padStart(3)} ${at.toFixed(1).padStart(9)} ms  ${description}`);
  }
  console.log(failure === null ? 'ok' : `FAIL (${failure.check}) ${failure.message}`);
  if (failure !== null) process.exitCode = 1;
}

/** A miss is no error, because `npm run test:mutation` has a different killer for that mutant. */
async function tryMutants(): Promise<void> {
  for (const mutant of names.length > 0 ? names.map(mutantNamed) : safetyMutants) {
    const killer = await findKiller(mutant, selected);
    const result = killer ? `killed (${killer.check}) by ${killer.run}` : 'missed';
    console.log(`${mutant.name.padEnd(34)} ${result}`);
  }
}

function countOf(flag: 'pairs' | 'seed'): number {
  if (/^[1-9]\d*$/.test(flags[flag] ?? '')) return Number(flags[flag]);
  throw new Error(`--${flag} must be a positive integer, received ${flags[flag]}`);
}
