/** Measures two due times of many schedules, in a new mesh in single-host mode. */

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Child } from '../../test/support/child.ts';
import { until } from '../../test/support/until.ts';
import { type Children, withChildren } from '../children.ts';
import type { Raw } from '../scale/raw.ts';
import type { Stage } from '../stage.ts';
import { sum } from '../statistics.ts';
import type { Orders, Setup } from './instance.ts';

interface Load extends Pick<Stage, 'say'> {
  readonly library: string;
  readonly jobs: number;
  readonly instances: number;
}

export const dueTimes = ['first', 'later'] as const;

const program = new URL('./instance.js', import.meta.url);
const hourMs = 3_600_000;
const patienceMs = 600_000;

/** A sleeping schedule reads the wall clock every 10 s, so all notice a jump within this time. */
const noticeMs = 11_000;

/** The measurement begins this long before the due time. */
const leadMs = 500;

export function measureDueTimes(load: Load): Promise<Raw> {
  return withChildren((children) => {
    return new Promise((resolve, reject) => measure(load, children, reject).then(resolve, reject));
  });
}

async function measure(load: Load, children: Children, fail: (error: Error) => void): Promise<Raw> {
  const { instances, jobs, library, say } = load;
  let due = Math.ceil(Date.now() / hourMs) * hourMs;
  const setup: Setup = { library, directory: children.folder, offsetMs: due - Date.now() };
  const all = Array.from({ length: instances }, (_, at) => {
    const execArgv = ['--no-memory-reducer'];
    const child = new Child<Orders>(program, { name: `${at}`, execArgv, setup, patienceMs, fail });
    children.add(child.process);
    return child;
  });
  const isIdleAfter = async (runs: number): Promise<boolean> => {
    const states = await Promise.all(all.map((child) => child.tell('progress')));
    return states.every((it) => it.isIdle) && sum(states.map((it) => it.runs)) >= runs;
  };
  await Promise.all(all.map((child) => child.tell('ready')));
  await Promise.all(all.map((child) => child.tell('schedule', jobs, '0 * * * *')));
  await until('the instances are idle', () => isIdleAfter(0), patienceMs);

  const figures: Record<string, number> = {};
  for (const name of dueTimes) {
    due += hourMs;
    const offsetMs = due - noticeMs - leadMs - Date.now();
    for (const child of all) child.post('shiftClock', offsetMs);
    await sleep(noticeMs);
    await Promise.all(all.map((child) => child.tell('begin')));
    assert(Date.now() + offsetMs < due, 'The measurement began late. Use a quiet machine');
    await until('all jobs have run', () => isIdleAfter(jobs), patienceMs);
    const results = await Promise.all(all.map((child) => child.tell('end')));
    const warnings = results.flatMap((it) => it.warnings);
    if (warnings.length > 0) say(`  ${warnings.length} warnings, such as: ${warnings[0]}`);
    const ran = results.flatMap((it) => it.ran);
    assert.equal(new Set(ran).size, jobs, 'Some jobs did not run');
    assert.equal(ran.length, jobs, 'Some jobs ran twice');
    const runs = join(children.folder, 'runs');
    const tidy = readdirSync(runs).filter((hash) => readdirSync(join(runs, hash)).length === 1);
    assert.equal(tidy.length, jobs, `Only ${tidy.length} jobs have exactly one file`);
    figures[`${name}.cpuMs`] = sum(results.map((it) => it.cpuMs));
    figures[`${name}.turnMs`] = Math.max(...results.map((it) => it.turnMs));
  }
  return figures;
}
