/**
 * The suite speed: what a lock costs with lockmesh, with what people would use instead, and with
 * bare WebSockets.
 */

import { measure, startSystems } from './conductor.ts';
import { type SpeedFlags, wholeService } from './flags.ts';
import { type LifeFigures, measureLife } from './measures/life.ts';
import { planOf } from './plan.ts';
import { type Ratios, ratiosOf } from './ratios.ts';
import { lifeLines, overlapLines, ratioTable, tablesOf } from './report.ts';
import type { Medians } from './results.ts';
import { runService } from './service/suite.ts';
import type { Stage } from './stage.ts';
import type { Summary } from './steps.ts';

/** What the line of JSON tells of it. */
interface SpeedSummary {
  readonly service: Summary | null;
  readonly systems: Medians;
  readonly life: LifeFigures | null;
  readonly ratios: Ratios;
}

export async function runSpeed(flags: SpeedFlags, { children, say }: Stage): Promise<SpeedSummary> {
  const isWhole = flags.systems === null && flags.measures === null;
  const service = isWhole ? await runService(wholeService(flags), { children, say }) : null;
  if (isWhole) say('\nHot loops, in code that V8 has optimised');
  const plan = planOf(flags);
  const started = await startSystems(plan, children, say);
  const results = await measure({ flags, plan, started, say });
  await children.end();

  const medians = results.medians();
  const rounds = Array.from({ length: plan.rounds }, (_, at) => results.round(at + 1));
  const ratios = ratiosOf(medians, rounds);
  const byRound = rounds.map((round) => ratiosOf(round));
  const life = plan.life ? await measureLife() : null;
  for (const table of tablesOf(medians)) say(`\n${table}`);
  for (const line of overlapLines(results)) say(`\n${line}`);
  if (life !== null) say(`\n${lifeLines(life)}`);
  say(`\n${ratioTable(ratios, byRound)}`);
  return { service, systems: medians, life, ratios };
}
