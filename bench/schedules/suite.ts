/** The suite schedules: the cost of jobs that are due together, compared with release 0.5.0. */

import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import { projectRoot } from '../../test/support/project-root.ts';
import { build, bundlePeer, releases } from '../../test/support/released.ts';
import type { ScheduleFlags } from '../flags.ts';
import { mediansOf, type Raw } from '../scale/raw.ts';
import type { Stage } from '../stage.ts';
import { ratio, takeRound } from '../steps.ts';
import { aligned, fixed } from '../text.ts';
import { dueTimes, measureDueTimes } from './measure.ts';

/** The last release that saved runs through the thread pool. */
const baseline = 'b91cc7a3';

export async function runSchedules(
  { measures, quick, rounds: roundCount }: ScheduleFlags,
  { say }: Stage,
): Promise<{ readonly medians: Raw }> {
  const release = releases.find(({ commit }) => commit === baseline) ?? assert.fail();
  const entries = {
    [baseline]: (await build(release)).entry,
    today: await bundlePeer(projectRoot()),
  };
  const sizes = measures.flatMap((jobs) => {
    return [1, 3].map((instances) => ({ jobs: Number(jobs), instances }));
  });
  const steps = sizes.flatMap((size) => {
    return Object.entries(entries).map(([side, entry]) => {
      const load = {
        ...size,
        library: pathToFileURL(entry).href,
        say,
      };
      return { name: `${size.jobs}.${size.instances}.${side}`, take: () => measureDueTimes(load) };
    });
  });
  // Small steps mostly wait for their due times, so a quick run takes them concurrently.
  const lanes = quick ? steps.map((step) => [step]) : [steps];
  const rounds: Raw[] = [];
  for (let round = 1; round <= roundCount; round += 1) {
    const title = `schedules, round ${round} of ${roundCount}`;
    rounds.push(...(await Promise.all(lanes.map((lane) => takeRound(title, lane, say)))));
  }
  const medians = mediansOf(rounds);
  const rows = sizes.flatMap(({ jobs, instances }) => {
    return dueTimes.map((due) => {
      const bothSides = (figure: string) => {
        return ['today', baseline].map(
          (side) => medians[`${jobs}.${instances}.${side}.${due}.${figure}`],
        );
      };
      const [cpuMs, baselineMs] = bothSides('cpuMs');
      return [
        `${fixed(jobs)} jobs on ${instances}, ${due} due time`,
        ...[...bothSides('turnMs'), cpuMs, baselineMs].map((ms) => fixed(ms)),
        fixed(ratio(cpuMs, baselineMs) ?? undefined, 2),
        fixed(ratio(cpuMs, jobs) ?? undefined, 2),
      ];
    });
  });
  const head = ['in ms', 'longest turn', baseline, 'CPU', baseline, 'CPU ratio', 'CPU per job'];
  say(`\n${aligned([head, ...rows])}`);
  return { medians };
}
