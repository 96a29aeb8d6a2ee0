/**
 * The suite service: what a free lock costs at 50 a second, in code that V8 has not optimised.
 */

import { type Children, withChildren } from '../children.ts';
import type { ServiceFlags } from '../flags.ts';
import { direct } from '../ports.ts';
import type { Raw } from '../raw.ts';
import type { Stage } from '../stage.ts';
import { type Step, type Summary, summarizeRounds, takeRound } from '../steps.ts';
import { missingFor, routedStarts, skippedLine, systemOf } from '../systems.ts';
import { startDelay } from './delay.ts';
import { delayLine, pacedTable, serviceFigures, settingTitles } from './figures.ts';
import type { Setting } from './names.ts';
import { measurePaced } from './paced.ts';

const calibrationTripsMax = 100;

export async function runService(flags: ServiceFlags, { say }: Stage): Promise<Summary> {
  const systems = flags.systems.filter((name) => {
    const missing = missingFor(systemOf(name));
    if (missing.length > 0) say(skippedLine(name, missing));
    return missing.length === 0;
  });
  const rounds: Raw[] = [];
  await withChildren(async (children) => {
    const steps: Step[] = [];
    for (const setting of flags.measures) {
      steps.push(...(await startSteps(setting, { ...flags, systems }, children)));
    }
    for (let round = 1; round <= flags.rounds; round += 1) {
      rounds.push(await takeRound(`service, round ${round} of ${flags.rounds}`, steps, say));
    }
  });
  const caveat = flags.quick ? ' (quick, so unreliable)' : '';
  const heading = `Acquire and release, lockmesh-3 ÷ redis${caveat}`;
  const { summary, table } = summarizeRounds(heading, serviceFigures, rounds);
  for (const setting of flags.measures) {
    say(`\n${flags.pairs} free locks, 50 a second, in fresh processes: ${settingTitles[setting]}`);
    say(pacedTable(setting, systems, rounds));
    if (setting === 'delayed') say(delayLine(summary.medians));
  }
  say(`\n${table}`);
  return summary;
}

/** Each step starts its system anew, and ends it. Only the relay is among `lasting`. */
async function startSteps(
  setting: Setting,
  { systems, pairs }: ServiceFlags,
  lasting: Children,
): Promise<readonly Step[]> {
  const delay = setting === 'delayed' ? await startDelay(lasting) : null;
  const steps = systems.map((name) => ({
    name: `${setting}.${name}`,
    take: () =>
      withChildren(async (children) => {
        const running = await routedStarts[name](children, delay?.route ?? direct);
        return measurePaced(running, { pairs, busy: setting === 'busy' });
      }),
  }));
  if (delay === null) return steps;
  const trips = Math.min(pairs, calibrationTripsMax);
  return [{ name: 'delayed.link', take: () => delay.calibrate(trips) }, ...steps];
}
