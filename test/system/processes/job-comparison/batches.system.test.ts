/** Plays seeded job scenarios on this version and the last release, and prints both results. */

import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { build, lastRelease } from '../../../support/released.ts';
import type { Case } from '../case.ts';
import { describeScenario, drawScenario } from './scenarios.ts';
import { playTrial } from './trial.ts';
import { brokenBounds, type Counts } from './verdict.ts';

interface Side {
  readonly name: string;
  readonly entry: string;
  readonly counts: Counts[];
  /** The broken bounds, and the errors of trials that did not finish. */
  readonly failures: string[];
}

const columns = ['lost', 'repeated', 'unreported', 'late'] as const;
const sideWidth = columns.join('  ').length;

/** Trials mostly wait for leases. Each lane plays its scenario on both releases at once. */
const laneCount = 2;

/** @param numbers the scenarios to play */
export function jobComparison(seed: number, numbers: readonly number[]): Case {
  return {
    name: `batches of jobs under faults, next to ${lastRelease.version}`,
    isHeavy: true,
    async run() {
      const current = sideOf('this version', fileURLToPath(import.meta.resolve('lockmesh')));
      const sides = [current, sideOf(lastRelease.version, (await build(lastRelease)).entry)];
      printRow(
        sides.map(({ name }) => name),
        '',
      );
      printRow(
        sides.map(() => columns.join('  ')),
        'scenario',
      );
      const queue = numbers.values();
      const lanes = Array.from({ length: laneCount }, async () => {
        for (const number of queue) await compare(sides, seed, number);
      });
      await Promise.all(lanes);
      printRow(
        sides.map(({ counts }) => cellOf(counts)),
        'total',
      );
      for (const { failures, name } of sides) {
        console.log(
          [`${name} ${failures.length > 0 ? 'fails' : 'passes'}`, ...failures].join('\n  '),
        );
      }
      const hint = `To replay a scenario, use --seed ${seed} --scenario N`;
      assert(current.failures.length === 0, `This version fails. ${hint}`);
      return `${numbers.length} of the scenarios played`;
    },
  };
}

function sideOf(name: string, entry: string): Side {
  return { name, entry, counts: [], failures: [] };
}

async function compare(sides: readonly Side[], seed: number, number: number): Promise<void> {
  const scenario = drawScenario(seed, number);
  const cells = sides.map(async (side) => {
    try {
      const counts = await playTrial(side.entry, scenario);
      side.counts.push(counts);
      side.failures.push(
        ...brokenBounds(scenario, counts).map((it) => `scenario ${number}: ${it}`),
      );
      return cellOf([counts]);
    } catch (error) {
      side.failures.push(`scenario ${number} did not finish: ${(error as Error).message}`);
      return 'did not finish';
    }
  });
  printRow(await Promise.all(cells), `${number}: ${describeScenario(scenario)}`);
}

/** Returns the sums of the counts, aligned with the column titles. */
function cellOf(counts: readonly Counts[]): string {
  const sums = columns.map((column) => {
    return String(counts.reduce((sum, it) => sum + it[column], 0)).padStart(column.length);
  });
  return sums.join('  ');
}

function printRow(cells: readonly string[], title: string): void {
  console.log([...cells.map((cell) => cell.padEnd(sideWidth)), title].join(' | ').trimEnd());
}
