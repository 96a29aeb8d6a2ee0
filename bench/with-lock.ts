/**
 * Compares a loop of `withLock` on one peer with a loop of `locks.request` in release 0.4.0:
 * `node dist/bench/with-lock.js`. Both sides run in new processes, in alternating order.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type * as Lockmesh from 'lockmesh';
import { projectRoot } from '../test/support/project-root.ts';
import { build, bundlePeer, releases } from '../test/support/released.ts';
import { median } from './statistics.ts';

/** The last release without `withLock`. */
const baseline = '29054ce6';
const pairs = 9;
const rounds = 9;
const callsPerRound = 10_000;

const [measuredEntry] = process.argv.slice(2);
if (measuredEntry === undefined) await compare();
else console.log(await measure(measuredEntry));

async function compare(): Promise<void> {
  const release = releases.find(({ commit }) => commit === baseline) ?? assert.fail();
  const before = (await build(release)).entry;
  const today = await bundlePeer(projectRoot());
  const run = (entry: string): number => {
    return Number(execFileSync(process.execPath, [fileURLToPath(import.meta.url), entry]));
  };
  const results = Array.from({ length: pairs }, () => ({ before: run(before), today: run(today) }));
  const ratios = results.map((pair) => pair.today / pair.before).sort((one, other) => one - other);
  const microseconds = (side: 'before' | 'today'): string => {
    return median(results.map((pair) => pair[side])).toFixed(1);
  };
  console.log(
    `Node ${process.version}: withLock takes ${microseconds('today')} µs, and locks.request in ` +
      `${baseline} takes ${microseconds('before')} µs. The ratio is ${median(ratios).toFixed(2)} ` +
      `(${ratios[0]?.toFixed(2)} to ${ratios.at(-1)?.toFixed(2)} in ${pairs} pairs).`,
  );
}

/** Returns the CPU time of one call in the fastest round, in microseconds. */
async function measure(entry: string): Promise<number> {
  const { createPeer }: typeof Lockmesh = await import(pathToFileURL(entry).href);
  const peer = await createPeer();
  const call = peer.withLock ?? peer.locks.request;
  let best = Number.POSITIVE_INFINITY;
  for (let round = 0; round < rounds; round++) {
    const from = process.cpuUsage();
    for (let left = callsPerRound; left > 0; left--) await call('name', () => {});
    const { system, user } = process.cpuUsage(from);
    best = Math.min(best, (system + user) / callsPerRound);
  }
  await peer.close();
  return best;
}
