/** The `waiters` suite: the cost of a crashed waiter or a handoff, next to the last release. */

import { projectRoot } from '../../test/support/project-root.ts';
import { build, bundlePeer, lastRelease } from '../../test/support/released.ts';
import { withChildren } from '../children.ts';
import type { WaiterFlags } from '../flags.ts';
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

interface Row {
  readonly name: string;
  readonly measure: WaiterMeasure;
  readonly count: number;
  readonly load: Load;
  readonly figure: string;
}

const uncontended = { measure: 'uncontended', count: 3, figure: 'cpuPerGrantMs' } as const;

const loadRows: readonly Row[] = [
  { ...uncontended, name: 'uncontended', load: { callers: 1, workMs: 0 } },
  { ...uncontended, name: 'uncontendedTimeout', load: { callers: 1, workMs: 0, timeout: 30_000 } },
  ...[10, 0].flatMap((workMs) =>
    [3, 8].map(
      (count): Row => ({
        name: `contended${count}Work${workMs}`,
        measure: 'contended',
        count,
        load: { callers: count, workMs },
        figure: 'grantsPerS',
      }),
    ),
  ),
];

const killRows = [
  { name: 'killedWaiter', take: measureKilledWaiter, figure: 'gapMs' },
  { name: 'killedInstance', take: measureKilledInstance, figure: 'inUsePercent' },
];

const loadMs = 1_000;

export async function runWaiters(
  { measures, quick, rounds: roundCount }: WaiterFlags,
  { children, say }: Stage,
): Promise<Summary> {
  const current = await bundlePeer(projectRoot());
  const sides = [
    { side: 'current', entry: current },
    { side: 'released', entry: (await build(lastRelease)).entry },
  ];
  const lease = quick ? 3_000 : 10_000;
  const loads = loadRows.filter(({ measure }) => measures.includes(measure));
  const kills = measures.includes('killed') ? killRows : [];

  const meshes = new Map<string, Mesh>();
  const steps: Step[] = [];
  const warmUp: Step[] = [];
  for (const { count, load, name } of loads) {
    for (const { entry, side } of sides) {
      const key = `${side}.${count}`;
      const mesh = meshes.get(key) ?? (await startInstances(children, { count, entry, lease }));
      meshes.set(key, mesh);
      // V8 needs thousands of grants to optimize the code, and loads without work are the fastest.
      const warmUpMs = load.workMs === 0 ? 5_000 : loadMs;
      warmUp.push({ name: `${name}.${side}`, take: () => measureLoad(mesh, load, warmUpMs) });
      steps.push({
        name: `${name}.${side}`,
        take: () => measureLoad(mesh, load, quick ? 200 : loadMs),
      });
    }
  }
  // These steps mostly wait, so they run concurrently, once all meshes have started.
  const takeKills = (title: string) =>
    withChildren(async (own) => {
      const fresh: Mesh[] = [];
      const killSteps: Step[] = [];
      for (const { name, take } of kills) {
        const mesh = await startInstances(own, { count: 3, entry: current, lease });
        fresh.push(mesh);
        killSteps.push({ name: `${name}.current`, take: () => take(mesh, quick ? 500 : 4_000) });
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
    ...kills.map(({ figure, name }) => ({
      name,
      title: `${name}: ${figure}`,
      of: (raw: Raw) => raw[`${name}.current.${figure}`] ?? null,
    })),
    ...loads.map(({ figure, name }) => ({
      name,
      title: `${name}: ${figure} relative to the last release`,
      of: (raw: Raw) => ratio(raw[`${name}.current.${figure}`], raw[`${name}.released.${figure}`]),
    })),
  ];
}
