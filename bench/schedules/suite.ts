/** The `schedules` suite: the cost of registering and running jobs, next to the last release. */

import { pathToFileURL } from 'node:url';
import { projectRoot } from '../../test/support/project-root.ts';
import { build, bundlePeer, lastRelease } from '../../test/support/released.ts';
import type { ScheduleFlags } from '../flags.ts';
import { mediansOf, type Raw } from '../scale/raw.ts';
import type { Stage } from '../stage.ts';
import { ratio, takeRound } from '../steps.ts';
import { aligned, fixed } from '../text.ts';
import { measurePhases, phases } from './measure.ts';

export async function runSchedules(
  { measures, quick, rounds: roundCount }: ScheduleFlags,
  { say }: Stage,
): Promise<{ readonly medians: Raw }> {
  const entries = {
    released: (await build(lastRelease)).entry,
    today: await bundlePeer(projectRoot()),
  };
  const sizes = measures.map((size) => {
    const [jobs, instances] = size.split('x');
    return { jobs: Number(jobs), instances: Number(instances) };
  });
  const steps = sizes.flatMap((size) => {
    return Object.entries(entries).map(([side, entry]) => {
      const load = {
        ...size,
        library: pathToFileURL(entry).href,
        say,
      };
      return { name: `${size.jobs}.${size.instances}.${side}`, take: () => measurePhases(load) };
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
    return Object.entries(phases).map(([phase, title]) => {
      const bothSides = (figure: string) => {
        return ['today', 'released'].map(
          (side) => medians[`${jobs}.${instances}.${side}.${phase}.${figure}`],
        );
      };
      const [cpuMs, releasedMs] = bothSides('cpuMs');
      return [
        `${fixed(jobs)} jobs on ${instances}, ${title}`,
        ...[...bothSides('turnMs'), cpuMs, releasedMs].map((ms) => fixed(ms)),
        fixed(ratio(cpuMs, releasedMs) ?? undefined, 2),
        fixed(ratio(cpuMs, jobs) ?? undefined, 2),
      ];
    });
  });
  const head = ['in ms', 'longest turn', 'released', 'CPU', 'released', 'CPU ratio', 'CPU per job'];
  say(`\n${aligned([head, ...rows])}`);
  return { medians };
}
