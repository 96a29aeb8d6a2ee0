/**
 * The command line of `npm run bench`.
 */

import { parseArgs } from 'node:util';
import { type BatchMeasure, batchMeasures } from './batches/names.ts';
import { rows } from './growth/rows.ts';
import { type MeasureName, measureNames } from './measure-names.ts';
import {
  type ServiceSystem,
  type Setting,
  serviceSettings,
  serviceSystems,
} from './service/names.ts';
import { type SystemName, systemNames } from './system-names.ts';

/** What all suites understand. */
interface CommonFlags {
  /** Ends with a line of JSON. */
  readonly json: boolean;
  readonly rounds: number;
}

/** What a lock costs, next to others. */
export interface SpeedFlags extends CommonFlags {
  readonly suite: 'speed';
  /** Only what the most important ratios need, and for less long. */
  readonly quick: boolean;
  /** `null` for what the other flags ask for. */
  readonly measures: readonly MeasureName[] | null;
  /** `null` for what the other flags ask for. */
  readonly systems: readonly SystemName[] | null;
}

/** What a free lock costs at the pace of a service. */
export interface ServiceFlags extends CommonFlags {
  readonly suite: 'service';
  readonly quick: boolean;
  /** How many locks each system takes in a round. */
  readonly pairs: number;
  readonly measures: readonly Setting[];
  readonly systems: readonly ServiceSystem[];
}

/** How the CPU time of each call grows with its size, next to the last release. */
export interface GrowthFlags extends CommonFlags {
  readonly suite: 'growth';
  /** Uses a tenth of each size, without a warm-up. */
  readonly quick: boolean;
  /** The names of rows. */
  readonly measures: readonly string[];
}

/** How long a batch of jobs takes, next to the last release. */
export interface BatchFlags extends CommonFlags {
  readonly suite: 'batches';
  /** Measures only the small batches. */
  readonly quick: boolean;
  readonly measures: readonly BatchMeasure[];
}

/** What a free lock costs in single-host mode, next to the last release. */
export interface SingleHostFlags extends CommonFlags {
  readonly suite: 'single-host';
  readonly quick: boolean;
}

/** How long concurrent holders take, next to PostgreSQL's advisory locks. */
export interface LongHoldFlags extends CommonFlags {
  readonly suite: 'long-holds';
  readonly quick: boolean;
}

export type Flags =
  SpeedFlags | ServiceFlags | GrowthFlags | BatchFlags | SingleHostFlags | LongHoldFlags;

const growthRows = Object.keys(rows);

const suitesText = 'speed, service, growth, batches, single-host or long-holds';

export const usage: string = `Usage: npm run bench -- [options]
  --suite NAME     speed, what a lock costs in hot loops (the default, which includes service),
                   service, what it costs at 50 a second in fresh processes,
                   growth, what each call and command costs at two sizes,
                   batches, how long a batch of jobs takes,
                   single-host, what a free lock costs next to the last release, or
                   long-holds, what holding locks for seconds costs next to PostgreSQL
  --json           finish with a line of JSON
  --rounds N       measurements per figure; the median is reported
                   (3; batches and a quick growth: 1; single-host: 5)
  --measures A,B   only these; for speed: ${measureNames.join(', ')};
                   for service: ${serviceSettings.join(', ')};
                   for growth: ${growthRows.join(', ')};
                   for batches: ${batchMeasures.join(', ')}
  --quick          a short run, with unreliable figures
  --systems A,B    only these; for speed: ${systemNames.join(', ')};
                   for service: ${serviceSystems.join(', ')}
  --pairs N        for service: locks per system and round (300; quick: 25)`;

/** @throws `TypeError` for what is not a flag, or not a value of one, or not of the suite */
export function parseFlags(args: readonly string[]): Flags {
  const { values } = parseArgs({
    args: [...args],
    options: {
      json: { type: 'boolean', default: false },
      measures: { type: 'string' },
      pairs: { type: 'string' },
      quick: { type: 'boolean', default: false },
      rounds: { type: 'string' },
      suite: { type: 'string', default: 'speed' },
      systems: { type: 'string' },
    },
  });
  const { json, quick, suite } = values;
  const defaultRounds = { batches: '1', growth: quick ? '1' : '3', 'single-host': '5' }[suite];
  const rounds = values.rounds ?? defaultRounds ?? '3';
  const common = { json, rounds: countOf('rounds', rounds) };
  if (suite === 'service') {
    const whole = wholeService({ ...common, quick });
    return {
      ...whole,
      pairs: pairsOf(quick, values.pairs),
      measures: namesIn('measures', values.measures, serviceSettings) ?? whole.measures,
      systems: namesIn('systems', values.systems, serviceSystems) ?? whole.systems,
    };
  }
  refuse(suite, { '--pairs': values.pairs });
  if (suite === 'growth') {
    refuse(suite, { '--systems': values.systems });
    const measures = namesIn('measures', values.measures, growthRows) ?? growthRows;
    return { suite, ...common, quick, measures };
  }
  if (suite === 'batches') {
    refuse(suite, { '--systems': values.systems });
    const measures = namesIn('measures', values.measures, batchMeasures) ?? batchMeasures;
    return { suite, ...common, quick, measures };
  }
  if (suite === 'single-host' || suite === 'long-holds') {
    refuse(suite, { '--measures': values.measures, '--systems': values.systems });
    return { suite, ...common, quick };
  }
  if (suite !== 'speed') {
    throw new TypeError(`Cannot run suite ${suite}: --suite takes ${suitesText}`);
  }
  return {
    suite,
    ...common,
    quick,
    measures: namesIn('measures', values.measures, measureNames),
    systems: namesIn('systems', values.systems, systemNames),
  };
}

/** All settings and systems of the suite service. */
export function wholeService({
  json,
  quick,
  rounds,
}: Pick<ServiceFlags, 'json' | 'quick' | 'rounds'>): ServiceFlags {
  const all = { measures: serviceSettings, systems: serviceSystems };
  return { suite: 'service', json, quick, rounds, pairs: pairsOf(quick), ...all };
}

/** Refuses the flags that a suite does not know. */
function refuse(suite: string, flags: Readonly<Record<string, string | undefined>>): void {
  for (const [flag, value] of Object.entries(flags)) {
    if (value === undefined) continue;
    throw new TypeError(
      `Cannot run suite ${suite} with ${flag} ${value}: ${flag} belongs to a different suite`,
    );
  }
}

function pairsOf(quick: boolean, text?: string): number {
  if (text !== undefined) return countOf('pairs', text);
  return quick ? 25 : 300;
}

function countOf(flag: string, text: string): number {
  const count = Number(text);
  if (Number.isSafeInteger(count) && count > 0) return count;
  throw new TypeError(`Invalid number of ${flag}: --${flag} must be 1 or more, received ${text}`);
}

/** Those of `known` that `text` has, in their own order. */
function namesIn<Name extends string>(
  flag: string,
  text: string | undefined,
  known: readonly Name[],
): readonly Name[] | null {
  if (text === undefined) return null;
  const asked = text.split(',').map((name) => name.trim());
  const unknown = asked.find((name) => !known.some((each) => each === name));
  if (unknown !== undefined) {
    throw new TypeError(`Cannot measure ${unknown}: --${flag} takes ${known.join(', ')}`);
  }
  return known.filter((name) => asked.includes(name));
}
