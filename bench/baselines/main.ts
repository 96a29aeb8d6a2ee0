/** `npm run compare` runs each locking approach with the same workload and the same faults. */

import { parseArgs } from 'node:util';
import { type Figures, measure } from './comparison.ts';
import { faults } from './faults.ts';
import { ways } from './ways.ts';

/** The results for one locking approach under one kind of fault. */
export type Row = Figures & { readonly service: string; readonly kind: string };

const { seeds, json } = readFlags();
console.log(`Three workers share two locks for 5 s, in ${seeds} runs for each kind of fault`);
const rows: Row[] = [];
for (const [kind, fault] of Object.entries(faults)) {
  for (const [service, way] of Object.entries(ways)) {
    rows.push({ service, kind, ...(await measure(way, fault, seeds)) });
  }
  show(kind === 'nothing' ? 'Without faults' : `With ${kind}`, (row) => row.kind === kind);
}
show('All runs with faults', (row) => row.kind !== 'nothing');
console.log(`
double      grants while another holder still considered its own lock valid
token back  grants whose token was not greater than all earlier tokens
idle        time with a waiter and no holder; crashed and paused workers do not count
longest     the longest idle period
messages    messages received per grant; lockmesh also sends keep-alives

About a quarter of the faults hit the baselines' server. lockmesh does not use that node.`);
if (json) console.log(JSON.stringify({ seeds, rows }));

function show(title: string, isShown: (row: Row) => boolean): void {
  console.log();
  printLine(title, ['grants', 'double', 'token back', 'idle', 'longest', 'messages']);
  for (const way of Object.keys(ways)) {
    const own = rows.filter((row) => row.service === way && isShown(row));
    const sum = (figure: keyof Figures): number => own.reduce((all, row) => all + row[figure], 0);
    printLine(`  ${way}`, [
      sum('grants'),
      sum('doubleGrants'),
      sum('tokensBack'),
      `${((100 * sum('idleMs')) / sum('observedMs')).toFixed(1)} %`,
      `${(Math.max(...own.map((row) => row.longestIdleMs)) / 1_000).toFixed(2)} s`,
      (sum('messages') / sum('grants')).toFixed(1),
    ]);
  }
}

function printLine(label: string, cells: readonly (string | number)[]): void {
  console.log(label.padEnd(25) + cells.map((cell) => `${cell}`.padStart(12)).join(''));
}

function readFlags(): { readonly seeds: number; readonly json: boolean } {
  try {
    const options = { json: { type: 'boolean' }, seeds: { type: 'string' } } as const;
    const { seeds = '20', json = false } = parseArgs({ options }).values;
    if (/^[1-9]\d*$/.test(seeds) && Number(seeds) <= 100_000) return { seeds: Number(seeds), json };
    throw new TypeError(`--seeds must be an integer from 1 to 100000, received ${seeds}`);
  } catch (error) {
    console.error(`${(error as Error).message}\nUsage: npm run compare -- [--seeds N] [--json]`);
    return process.exit(2);
  }
}
