/**
 * What lockmesh costs the `await` of its application: `node dist/bench/awaits.js [NODE…]`.
 * Each Node runs in new processes, because V8 does not forget that promises were hooked.
 */

import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createPeer } from 'lockmesh';
import { median } from './statistics.ts';

type Figures = Readonly<Record<'before' | 'during' | 'after' | 'lock', number>>;

const processes = 5;
const nodes = process.argv.slice(2);

if (nodes[0] === '--measure') console.log(JSON.stringify(await measure()));
else for (const node of nodes.length > 0 ? nodes : [process.execPath]) report(node);

function report(node: string): void {
  const run = (...args: string[]): string => execFileSync(node, args, { encoding: 'utf8' }).trim();
  const runs = Array.from({ length: processes }, (): Figures => {
    return JSON.parse(run(fileURLToPath(import.meta.url), '--measure'));
  });
  const show = (figure: (run: Figures) => number): string => median(runs.map(figure)).toFixed(1);
  console.log(
    `Node ${run('--version')}: an await takes ${show((it) => it.before)} ns before any lock, ` +
      `${show((it) => it.during / it.before)} times that while a callback runs, and ` +
      `${show((it) => it.after / it.before)} times afterwards. ` +
      `A lock in a loop takes ${show((it) => it.lock / 1_000)} µs.`,
  );
}

async function measure(): Promise<Figures> {
  const peer = await createPeer();
  const awaits = (): Promise<number> => nanosecondsOf(200_000, async () => {});
  const before = await awaits();
  const during = await peer.withLock('name', awaits);
  await sleep(100);
  const after = await awaits();
  const lock = await nanosecondsOf(5_000, () => peer.withLock('name', () => {}));
  await peer.close();
  return { before, during, after, lock };
}

/** The processor time of one call, in the best of nine rounds. */
async function nanosecondsOf(calls: number, call: () => Promise<void>): Promise<number> {
  let best = Number.POSITIVE_INFINITY;
  for (let round = 0; round < 9; round++) {
    const from = process.cpuUsage();
    for (let left = calls; left > 0; left--) await call();
    const { system, user } = process.cpuUsage(from);
    best = Math.min(best, (1_000 * (system + user)) / calls);
  }
  return best;
}
