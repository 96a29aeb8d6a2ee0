/** The `batches` suite: how long a batch of jobs takes, as a ratio to the last release. */

import { projectRoot } from '../../test/support/project-root.ts';
import { build, bundlePeer, lastRelease } from '../../test/support/released.ts';
import type { Scenario } from '../../test/system/processes/job-comparison/scenarios.ts';
import type { BatchFlags } from '../flags.ts';
import { mediansOf, type Raw } from '../raw.ts';
import type { Stage } from '../stage.ts';
import { ratio, type Step, type Summary, takeRound } from '../steps.ts';
import { aligned, fixed } from '../text.ts';
import { measureBatch } from './measure.ts';
import type { BatchMeasure } from './names.ts';

type Setting = Pick<Scenario, 'busyMs' | 'layout' | 'roundTripMs'>;

const settings: Readonly<Record<BatchMeasure, Setting>> = {
  idle: { layout: 'single-host', busyMs: 0, roundTripMs: 0 },
  busy: { layout: 'single-host', busyMs: 50, roundTripMs: 0 },
  link25: { layout: 'members', busyMs: 0, roundTripMs: 25 },
  link120: { layout: 'members', busyMs: 0, roundTripMs: 120 },
};

/** The highest accepted ratio to the last release. */
const ratioMax = 1.1;

type Side = 'released' | 'today';

export async function runBatches(
  { measures, quick, rounds: roundCount }: BatchFlags,
  { say }: Stage,
): Promise<Summary> {
  const entries = {
    released: (await build(lastRelease)).entry,
    today: await bundlePeer(projectRoot()),
  };
  const batches = measures.flatMap((measure) => {
    const setting = settings[measure];
    return (['schedule', 'singleton'] as const).flatMap((kind) => {
      return (quick ? [50] : [50, 2_000]).map((jobs) => {
        const scenario: Scenario = { ...setting, kind, jobs, workers: 1, workMs: 0, fault: null };
        return { name: `${measure}.${kind}.${jobs}`, measure, scenario };
      });
    });
  });
  const stepsOf = (measure: BatchMeasure, sides: readonly Side[]): Step[] => {
    return batches
      .filter((batch) => batch.measure === measure)
      .flatMap(({ name, scenario }) => {
        return sides.map((side) => {
          return { name: `${name}.${side}`, take: () => measureBatch(entries[side], scenario) };
        });
      });
  };
  const samples: Raw[] = [];
  for (let round = 1; round <= roundCount; round += 1) {
    const take = async (measure: BatchMeasure, ...sides: Side[]): Promise<void> => {
      if (!measures.includes(measure)) return;
      const title = `batches, ${measure}, ${sides.join(' and ')}, round ${round} of ${roundCount}`;
      samples.push(await takeRound(title, stepsOf(measure, sides), say));
    };
    await take('idle', 'released', 'today');
    // The other measures mostly wait for turns and round trips, so they run concurrently.
    await Promise.all([
      take('busy', 'released'),
      take('busy', 'today'),
      take('link25', 'released', 'today'),
      take('link120', 'released', 'today'),
    ]);
  }

  const medians = mediansOf(samples);
  const figures: Record<string, number | null> = {};
  const rows = batches.map(({ name }) => {
    const todayMs = medians[`${name}.today.batchMs`];
    const releasedMs = medians[`${name}.released.batchMs`];
    const found = ratio(todayMs, releasedMs);
    figures[`${name}.ratio`] = found;
    const ratios = [fixed(found ?? undefined, 2), fixed(ratioMax, 1)];
    const mark = found !== null && found > ratioMax ? 'missed' : '';
    return [name, fixed(todayMs), fixed(releasedMs), ...ratios, mark];
  });
  const head = ['in ms', 'this version', lastRelease.version, 'ratio', 'target', ''];
  say(`\n${aligned([head, ...rows])}`);
  return { figures, medians };
}
