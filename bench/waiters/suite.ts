/** The `waiters` suite: the cost of a crashed waiter or a handoff, compared with release 0.6.0. */

import assert from 'node:assert/strict';
import { projectRoot } from '../../test/support/project-root.ts';
import { build, bundlePeer, releases } from '../../test/support/released.ts';
import { withChildren } from '../children.ts';
import type { WaiterFlags } from '../flags.ts';
import { capacityLoads } from '../permits/figures.ts';
import type { Raw } from '../scale/raw.ts';
import { rawTable } from '../scale/report.ts';
import type { Stage } from '../stage.ts';
import {
  type Figure,
  ratio,
  type Step,
  type Summary,
  summarizeRounds,
  takeRound,
} from '../steps.ts';
import type { Load } from './instance.ts';
import {
  type Mesh,
  measureKilledInstance,
  measureKilledWaiter,
  measureLoad,
  startInstances,
  untilAllReady,
} from './measures.ts';
import type { WaiterMeasure } from './names.ts';

/** The last release whose voters voted for waiters in advance. */
const baseline = '84790533';

interface Row {
  readonly name: string;
  readonly measure: WaiterMeasure;
  readonly count: number;
  readonly load: Load;
  readonly forMs: number;
  readonly figure: string;
  readonly target: string;
}

const cpu = { count: 3, figure: 'cpuPerGrantMs', target: 'at most 1.1' };
const uncontended = { ...cpu, measure: 'uncontended', forMs: 1_000 } as const;

const loadRows: readonly Row[] = [
  { ...uncontended, name: 'uncontended', load: { callers: 1, workMs: 0 } },
  { ...uncontended, name: 'uncontendedTimeout', load: { callers: 1, workMs: 0, timeout: 30_000 } },
  ...capacityLoads.map(({ callers, name }): Row => {
    const load = { callers, permits: 200, workMs: 500 };
    return { ...cpu, name, measure: 'capacity', load, forMs: 1_500 };
  }),
  ...[10, 0].flatMap((workMs) =>
    [3, 8].map(
      (count): Row => ({
        name: `contended${count}Work${workMs}`,
        measure: 'contended',
        count,
        load: { callers: count, workMs },
        forMs: 1_000,
        figure: 'grantsPerS',
        target: workMs > 0 ? 'at least 0.95' : 'at least 0.75',
      }),
    ),
  ),
];

const killRows = [
  { name: 'killedWaiter', take: measureKilledWaiter, figure: 'gapMs', target: 'under 500' },
  {
    name: 'killedInstance',
    take: measureKilledInstance,
    figure: 'inUsePercent',
    target: 'at least 50',
  },
];

export async function runWaiters(
  { measures, quick, rounds: roundCount }: WaiterFlags,
  { children, say }: Stage,
): Promise<Summary> {
  const release = releases.find(({ commit }) => commit === baseline) ?? assert.fail();
  const sides = [
    { side: 'current', entry: await bundlePeer(projectRoot()) },
    { side: 'released', entry: (await build(release)).entry },
  ];
  const lease = quick ? 3_000 : 10_000;
  const loads = loadRows.filter(({ measure }) => measures.includes(measure));
  const kills = measures.includes('killed') ? killRows : [];

  const meshes = new Map<string, Mesh>();
  const steps: Step[] = [];
  const warmUp: Step[] = [];
  for (const { count, forMs, load, name } of loads) {
    for (const { entry, side } of sides) {
      const key = `${side}.${count}`;
      const mesh = meshes.get(key) ?? (await startInstances(children, { count, entry, lease }));
      meshes.set(key, mesh);
      // V8 needs thousands of grants to optimize the code, and loads without work are the fastest.
      const warmUpMs = load.workMs === 0 ? 5_000 : forMs;
      warmUp.push({ name: `${name}.${side}`, take: () => measureLoad(mesh, load, warmUpMs) });
      steps.push({
        name: `${name}.${side}`,
        take: () => measureLoad(mesh, load, quick ? 200 : forMs),
      });
    }
  }
  // These steps mostly wait for a lease, so they run concurrently, once all meshes have started.
  const takeKills = (title: string) =>
    withChildren(async (own) => {
      const fresh: Mesh[] = [];
      const killSteps: Step[] = [];
      for (const { name, take } of kills) {
        for (const { entry, side } of sides) {
          const mesh = await startInstances(own, { count: 3, entry, lease });
          fresh.push(mesh);
          killSteps.push({ name: `${name}.${side}`, take: () => take(mesh, quick ? 500 : 4_000) });
        }
      }
      await untilAllReady(fresh);
      return Promise.all(killSteps.map((step) => takeRound(`${title}, ${step.name}`, [step], say)));
    });

  await untilAllReady([...meshes.values()]);
  if (!quick) await takeRound('waiters, warm-up', warmUp, say);
  const rounds: Raw[] = [];
  for (let round = 1; round <= roundCount; round += 1) {
    const title = `waiters, round ${round} of ${roundCount}`;
    // Alternating the order spreads any drift in the machine's speed over both versions.
    const found = await takeRound(title, round % 2 === 1 ? steps : steps.toReversed(), say);
    rounds.push(Object.assign({}, found, ...(await takeKills(title))));
  }
  const heading = quick ? 'Waiters (quick: no warm-up, so unreliable)' : 'Waiters';
  const { summary, table } = summarizeRounds(heading, figuresOf(kills, loads), rounds);
  say(`\n${rawTable(summary.medians, rounds)}\n\n${table}`);
  return summary;
}

function figuresOf(kills: typeof killRows, loads: readonly Row[]): readonly Figure[] {
  return [
    ...kills.map(({ figure, name, target }) => ({
      name,
      title: `${name}: ${figure} (target: ${target})`,
      of: (raw: Raw) => raw[`${name}.current.${figure}`] ?? null,
    })),
    ...loads.map(({ figure, name, target }) => ({
      name,
      title: `${name}: ${figure} relative to 0.6.0 (target: ${target})`,
      of: (raw: Raw) => ratio(raw[`${name}.current.${figure}`], raw[`${name}.released.${figure}`]),
    })),
  ];
}
