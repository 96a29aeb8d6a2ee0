/** The `growth` suite: CPU time at two sizes, on this version and on the last release. */

import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { Child } from '../../test/support/child.ts';
import { projectRoot } from '../../test/support/project-root.ts';
import { lastRelease, run, unpack } from '../../test/support/released.ts';
import { type Children, withChildren } from '../children.ts';
import type { GrowthFlags } from '../flags.ts';
import { mediansOf, type Raw } from '../raw.ts';
import type { Stage } from '../stage.ts';
import { takeRound } from '../steps.ts';
import { aligned, fixed } from '../text.ts';
import type { Orders } from './instance.ts';
import { rows } from './rows.ts';

/** Returns the CPU time of a row at one size, in milliseconds. */
type Measure = (row: string, size: number) => Promise<number>;

const program = new URL('./instance.ts', import.meta.url);
const factor = 10;
const patienceMs = 600_000;

export async function runGrowth(
  { measures, quick, rounds: roundCount }: GrowthFlags,
  { say }: Stage,
): Promise<{ readonly medians: Raw }> {
  const roots = { today: projectRoot(), released: await buildRelease() };
  // Peers in production also list their locks in use (rule 13.25).
  process.env.NODE_ENV = 'production';
  const selected = Object.entries(rows)
    .filter(([name]) => measures.includes(name))
    .map(([name, { size, unit }]) => {
      if (size === null) return { name, sizes: [1], label: '' };
      const usual = quick ? Math.ceil(size / factor) : size;
      return { name, sizes: [usual, factor * usual], label: `${fixed(usual)} ${unit}` };
    });
  const releaseErrors = new Map<string, string>();

  const rounds: Raw[] = [];
  for (let round = 1; round <= roundCount; round += 1) {
    await withChildren(async (children) => {
      const today = instanceOf(roots.today, children);
      const releasedOrThrow = instanceOf(roots.released, children);
      const released: Measure = async (row, size) => {
        if (releaseErrors.has(row)) return Number.NaN;
        return releasedOrThrow(row, size).catch((error: Error) => {
          releaseErrors.set(row, error.message.replace(/\n.*/s, ''));
          return Number.NaN;
        });
      };
      // The versions take turns, so that a drift in the machine's speed affects both.
      const turns = round % 2 === 1 ? [today, released] : [released, today];
      const compare = async (row: string, sizes: readonly number[]): Promise<Raw> => {
        for (const size of quick ? [] : sizes.slice(0, -1)) {
          for (const warmUp of turns) await warmUp(row, size);
        }
        const times = { today: [] as number[], released: [] as number[] };
        for (const size of sizes) {
          for (const measure of turns) {
            times[measure === today ? 'today' : 'released'].push(await measure(row, size));
          }
        }
        return figuresOf(times.today, times.released);
      };
      const steps = selected.map(({ name, sizes }) => ({ name, take: () => compare(name, sizes) }));
      rounds.push(await takeRound(`growth, round ${round} of ${roundCount}`, steps, say));
    });
  }

  const medians = mediansOf(rounds);
  const { version } = lastRelease;
  const lines = selected.map(({ name, label }) => {
    const cell = (figure: string, digits: number) => fixed(medians[`${name}.${figure}`], digits);
    const all = rounds.flatMap((round) => round[`${name}.largeOverRelease`] ?? []);
    const range = all.length < 2 ? [] : [Math.min(...all), Math.max(...all)];
    const ratios = releaseErrors.has(name)
      ? ['cannot run', '', '']
      : [
          cell('usualOverRelease', 2),
          cell('largeOverRelease', 2),
          range.map((ratio) => fixed(ratio, 2)).join(' to '),
        ];
    return [
      name,
      label,
      cell('usualMs', 1),
      cell('growth', 1),
      cell('releaseGrowth', 1),
      ...ratios,
    ];
  });
  const head = [
    ['', 'usual', 'CPU', `${factor}× ÷`, 'on', `÷ ${version}`, `÷ ${version}`, 'range'],
    ['', 'size', 'ms', 'usual', version, 'usual', `${factor}×`, `${factor}×`],
  ];
  say(`\n${aligned([...head, ...lines])}`);
  for (const [name, reason] of releaseErrors) say(`${version} cannot run ${name}: ${reason}`);
  return { medians };
}

/** Builds the package with the release's own script and dependencies. Returns its directory. */
async function buildRelease(): Promise<string> {
  const root = await unpack(lastRelease);
  const flags = ['--include=dev', '--ignore-scripts', '--prefer-offline', '--no-audit'];
  await run('npm', ['ci', ...flags], root, patienceMs);
  await run('npm', ['run', 'compile'], root, patienceMs);
  return root;
}

/** Measures in a separate process, which is replaced after a failure. */
function instanceOf(root: string, children: Children): Measure {
  const start = () => {
    const { promise: gone, reject: fail } = Promise.withResolvers<never>();
    // Background threads would compile and collect garbage at unpredictable times.
    const execArgv = ['--expose-gc', '--single-threaded'];
    const options = { name: root, setup: root, execArgv, patienceMs, fail };
    const child = new Child<Orders>(program, options);
    children.add(child.process);
    return { child, gone };
  };
  let current: ReturnType<typeof start> | undefined;
  return async (row, size) => {
    current ??= start();
    const { child, gone } = current;
    const directory = mkdtempSync(join(children.folder, 'row-'));
    try {
      return await Promise.race([child.dispatch('measure', row, size, directory), gone]);
    } catch (error) {
      current = undefined;
      await child.kill();
      throw error;
    }
  };
}

/** Each list has the CPU time at the usual and at the large size, or NaN after a failure. */
function figuresOf(today: readonly number[], released: readonly number[]): Raw {
  const [usualMs = Number.NaN, largeMs = Number.NaN] = today;
  const [releaseUsualMs = Number.NaN, releaseLargeMs = Number.NaN] = released;
  const figures = {
    usualMs,
    largeMs,
    growth: largeMs / usualMs,
    releaseGrowth: releaseLargeMs / releaseUsualMs,
    usualOverRelease: usualMs / releaseUsualMs,
    largeOverRelease: largeMs / releaseLargeMs,
  };
  return Object.fromEntries(Object.entries(figures).filter(([, value]) => !Number.isNaN(value)));
}
