/** `npm run search -- sweep`: injects each kind of fault at each step of a bootstrap. */

import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { printAndExit, select, selectionFlags } from '../../support/run-cases.ts';
import { Thread } from '../mutation/thread.ts';
import { play } from './play.ts';
import { allSeries, type Pairs, type Verdict } from './sweep.ts';

const usage = `Usage: npm run search -- sweep [--list] [--only TEXT]… [--pairs N [--seed N]]
       npm run search -- sweep --run SCOPE[/FAULT@STEP]…`;

process.once('uncaughtException', ({ message }) => {
  console.error(`${message}\n${usage}`);
  process.exit(2);
});

const { values: flags } = parseArgs({
  options: {
    ...selectionFlags,
    pairs: { type: 'string' },
    run: { type: 'string' },
    seed: { type: 'string', default: '1' },
  },
});
if (flags.help) printAndExit([usage]);
/** A series that takes longer than this is stuck. */
const seriesMsMax = 600_000;
const listed = allSeries.map((name) => ({ name }));
const selected = select(listed, flags).map(({ name }) => name);

if (flags.run !== undefined) await replay(flags.run);
else await sweep();

async function sweep(): Promise<void> {
  const pairs: Pairs | undefined =
    flags.pairs === undefined ? undefined : { count: countOf('pairs'), seed: countOf('seed') };
  const queue = selected.values();
  let total = 0;
  let failed = 0;
  const work = async (): Promise<void> => {
    const thread = new Thread('test/search/sweep/sweep.ts', new Map(), seriesMsMax);
    for (const series of queue) {
      const startedAt = performance.now();
      const verdicts = await thread.call<readonly Verdict[]>('verdictsOf', [series, pairs]);
      for (const { failure, run } of verdicts) {
        if (failure === null) continue;
        failed++;
        console.log(`FAIL  ${run} (${failure.check}) ${failure.message}`);
      }
      total += verdicts.length;
      const seconds = (performance.now() - startedAt) / 1_000;
      console.log(`${series.padEnd(40)} ${verdicts.length} runs, ${seconds.toFixed(1)} s`);
    }
    await thread.close();
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  console.log(`\n${failed} of ${total} runs failed.`);
  if (failed === 0) return;
  console.log('Replay one with: npm run search -- sweep --run NAME');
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

function countOf(flag: 'pairs' | 'seed'): number {
  if (/^[1-9]\d*$/.test(flags[flag] ?? '')) return Number(flags[flag]);
  throw new Error(`--${flag} must be a positive integer, received ${flags[flag]}`);
}
