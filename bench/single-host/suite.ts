/** The `single-host` suite: the latency of a free lock in production, next to the last release. */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { inUseName } from '../../src/peer/runtime/in-use-lists.ts';
import { projectRoot } from '../../test/support/project-root.ts';
import { build, bundlePeer, lastRelease } from '../../test/support/released.ts';
import { production } from '../../test/system/processes/in-use.ts';
import type { Latencies } from '../calls.ts';
import { type Children, withChildren } from '../children.ts';
import type { SingleHostFlags } from '../flags.ts';
import { freshPrefix, spanOf } from '../measures/span.ts';
import type { Raw } from '../raw.ts';
import { everyMs } from '../service/paced.ts';
import type { Stage } from '../stage.ts';
import { median } from '../statistics.ts';
import { type Summary, summarizeRounds } from '../steps.ts';
import { rawTable } from '../tables.ts';
import type { WorkerProcess } from '../worker-process.ts';
import { formMesh } from './instances.ts';

const sides = ['today', 'released'] as const;

type BySide<T> = Readonly<Record<(typeof sides)[number], T>>;
type Slice = (caller: WorkerProcess) => Promise<Latencies>;

const ratioMax = 1.1;

const paced: Slice = (caller) => {
  return caller.call('paced', { ...spanOf(0), everyMs, count: 25, prefix: freshPrefix() });
};

const hot: Slice = (caller) => {
  return caller.call('sequential', { ...spanOf(250), pairsMax: Infinity, prefix: freshPrefix() });
};

export async function runSingleHost(
  { quick, rounds: roundCount }: SingleHostFlags,
  { say }: Stage,
): Promise<Summary> {
  const entries = {
    released: (await build(lastRelease)).entry,
    today: await bundlePeer(projectRoot()),
  };
  Object.assign(process.env, production);
  const rounds: Raw[] = [];
  for (let round = 1; round <= roundCount; round += 1) {
    rounds.push(await withChildren((children) => measureRound(children, entries, quick ? 1 : 7)));
    say(`single-host, round ${round} of ${roundCount}`);
  }
  const figures = ['paced.acquire', 'paced.pair', 'hot.acquire', 'hot.pair'].map((name) => {
    return { name, title: `${name} p50`, of: (raw: Raw) => raw[`${name}.ratio`] ?? null };
  });
  const heading = `Ratios to ${lastRelease.version}, with a target of at most ${ratioMax}`;
  const { summary, table } = summarizeRounds(heading, figures, rounds);
  const times = Object.entries(summary.medians).filter(([name]) => name.endsWith('Ms'));
  say(`\n${rawTable(Object.fromEntries(times), rounds)}\n\n${table}`);
  return summary;
}

async function measureRound(
  children: Children,
  entries: BySide<string>,
  sliceCount: number,
): Promise<Raw> {
  const start = (side: keyof typeof entries): Promise<WorkerProcess> => {
    const directory = join(children.folder, side);
    return formMesh({ type: 'discover', directory, entry: entries[side] }, children);
  };
  const [today, released] = await Promise.all([start('today'), start('released')]);
  const callers = { today, released };
  const atPace = await compare('paced', callers, paced, sliceCount);
  assert(existsSync(join(children.folder, 'today', inUseName)), 'The peers list no locks');
  await compare('warm-up', callers, hot, sliceCount);
  return { ...atPace, ...(await compare('hot', callers, hot, sliceCount)) };
}

/** The versions take turns in short slices, so that a drift in the machine's speed affects both. */
async function compare(
  name: string,
  callers: BySide<WorkerProcess>,
  slice: Slice,
  sliceCount: number,
): Promise<Raw> {
  const found: BySide<Latencies[]> = { today: [], released: [] };
  for (let turn = 0; turn < sliceCount; turn += 1) {
    for (const side of turn % 2 === 0 ? sides : sides.toReversed()) {
      found[side].push(await slice(callers[side]));
    }
  }
  const raw: Record<string, number> = {};
  for (const figure of ['acquire', 'pair'] as const) {
    const medianOf = (slices: Latencies[]) =>
      median(slices.flatMap((it) => [...it[`${figure}Ms`]]));
    const todayMs = medianOf(found.today);
    const releasedMs = medianOf(found.released);
    raw[`${name}.${figure}.todayMs`] = todayMs;
    raw[`${name}.${figure}.releasedMs`] = releasedMs;
    raw[`${name}.${figure}.ratio`] = todayMs / releasedMs;
  }
  return raw;
}
