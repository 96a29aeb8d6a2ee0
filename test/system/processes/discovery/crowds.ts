/** The `crowd` suite: many instances start concurrently, then idle. Durations never fail a case. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Case } from '../case.ts';
import { now } from '../messages.ts';
import { Fleet, type Plan } from './fleet.ts';
import { count, type Page, seconds } from './logbook.ts';

export function crowds(plan: Plan, size: number): Case[] {
  const caseOf = (where: string, start: (fleet: Fleet) => Promise<unknown>): Case => ({
    name: `${size} instances ${where}`,
    run: () => Fleet.run({ ...plan, load: 'idle' }, (fleet) => measure(fleet, size, start)),
  });
  return [
    caseOf('in single-host mode', async (fleet) => {
      fleet.options = { discover: join(fleet.site.folder, 'locks'), zone: undefined };
      for (let at = 0; at < size; at++) fleet.start(fleet.site.hub);
    }),
    caseOf('with a function', (fleet) => withFunction(fleet).add(size)),
    caseOf('that join in fives', async (fleet) => {
      for (let started = 5; started <= size; started += 5) {
        await withFunction(fleet).add(5);
        await fleet.logbook.until(`${started} instances are ready`, () => {
          return (
            fleet.logbook.running().filter(({ readyAt }) => readyAt < now()).length === started
          );
        });
      }
    }),
  ];
}

/** dnsmasq forks for each answer of this size, and would be the first to fail on two cores. */
function withFunction(fleet: Fleet): Fleet {
  fleet.options = { ...fleet.options, listen: { port: 7400 } };
  fleet.listFile = fleet.dns.file;
  return fleet;
}

async function measure(
  fleet: Fleet,
  size: number,
  start: (fleet: Fleet) => Promise<unknown>,
): Promise<void> {
  const { logbook } = fleet;
  const from = now();
  await start(fleet);
  await logbook.until('all have created their peers', () => logbook.running().length === size);
  console.log(`${seconds(now() - from)} until all have created their peers`);
  await logbook.formed(size);
  const formedAt = now();
  const readyAt = Math.max(...logbook.running().map((page) => page.readyAt));
  console.log(`${seconds(logbook.firstGrantAt() - from)} until the first lock`);
  console.log(`${seconds(readyAt - from)} until all are ready`);
  console.log(`${seconds(formedAt - from)} until three voters vote`);
  await sleep(fleet.times.lease);
  const [voters, members] = await Promise.all([
    sharesOfCore(logbook.voters(), 2 * fleet.times.lease),
    sharesOfCore(logbook.members(), 2 * fleet.times.lease),
  ]);
  const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;
  const mean = members.reduce((sum, share) => sum + share) / members.length;
  console.log(`Idle voters use ${voters.map(percent).join(', ')} of a core.`);
  console.log(`An idle member uses ${percent(mean)} on average.`);
  const incidents = logbook.running().flatMap((page) => page.incidents);
  console.log(`Warnings: ${count(incidents.map(({ code }) => code)).join(', ') || 'none'}`);
  for (const { message } of new Map(incidents.map((each) => [each.code, each])).values()) {
    console.log(`  ${message}`);
  }
}

async function sharesOfCore(pages: readonly Page[], ms: number): Promise<number[]> {
  const before = pages.map(processorMs);
  await sleep(ms);
  return pages.map((page, at) => (processorMs(page) - (before[at] ?? 0)) / ms);
}

/** The fields `utime` and `stime` of proc(5) count hundredths of a second, for all threads. */
function processorMs({ pid }: Page): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ');
  return 10 * (Number(fields[11]) + Number(fields[12]));
}
