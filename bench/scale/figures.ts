/**
 * The figures of the suite scale: how they are made of what was found.
 */

import type { Raw } from './raw.ts';

export const figureNames = [
  'lingeringPairsPerS',
  'handOverOverFresh',
  'messages9Replicas3Over3',
  'pairs7Over3',
  'pairs7Replicas3Over3',
  'bytesPerHeldLock',
  'bytesPerWaiter',
  'idleCpuHolding100kOverNone',
  'acquireHolding100kOverNone',
  'cpuMsFor2kJobs',
  'cpu5kJobsOver2k',
  'cpuSchedulesOverSingletons',
  'megabytesFor2kSchedules',
] as const;

export type FigureName = (typeof figureNames)[number];
export type Figures = Readonly<Record<FigureName, number | null>>;

/** What the figures are called for people. */
export const figureTitles: Readonly<Record<FigureName, string>> = {
  lingeringPairsPerS: 'cached lock: acquire and release pairs/s',
  handOverOverFresh: 'p50 of acquire: cached by a different peer ÷ free',
  messages9Replicas3Over3: 'messages per voter and lock: 9 voters, replicas 3 ÷ 3 voters',
  pairs7Over3: 'pairs/s, 64 in flight: 7 voters ÷ 3',
  pairs7Replicas3Over3: 'pairs/s, 64 in flight: 7 voters, replicas 3 ÷ 3',
  bytesPerHeldLock: 'bytes per held lock and voter',
  bytesPerWaiter: 'bytes per waiter and voter',
  idleCpuHolding100kOverNone: 'CPU of an idle mesh: 100,000 locks held ÷ none',
  acquireHolding100kOverNone: 'p50 of acquire: 100,000 others held ÷ none',
  cpuMsFor2kJobs: 'CPU of an instance, ms: 2,000 jobs due together',
  cpu5kJobsOver2k: 'CPU of an instance: 5,000 jobs due together ÷ 2,000',
  cpuSchedulesOverSingletons: 'CPU of an instance, 2,000 due together: schedule ÷ singleton',
  megabytesFor2kSchedules: 'collected heap of an instance, MB: 2,000 schedules',
};

/** `null` where something is missing. */
export function figuresOf(raw: Raw): Figures {
  const ratio = (of: string, to: string): number => (raw[of] ?? Number.NaN) / (raw[to] ?? 0);
  const pairs3 = pairsName({ voters: 3 });
  const found: Readonly<Record<FigureName, number>> = {
    lingeringPairsPerS: raw.lingeringPairsPerS ?? Number.NaN,
    handOverOverFresh: ratio('handOverP50Ms', 'freshP50Ms'),
    messages9Replicas3Over3: ratio(
      messagesName({ voters: 9, replicas: 3 }),
      messagesName({ voters: 3 }),
    ),
    pairs7Over3: ratio(pairsName({ voters: 7 }), pairs3),
    pairs7Replicas3Over3: ratio(pairsName({ voters: 7, replicas: 3 }), pairs3),
    bytesPerHeldLock: raw.bytesPerHeldLock ?? Number.NaN,
    bytesPerWaiter: raw.bytesPerWaiter ?? Number.NaN,
    idleCpuHolding100kOverNone: ratio('idleHoldingCpuMsPerS', 'idleCpuMsPerS'),
    acquireHolding100kOverNone: ratio('acquireHoldingP50Ms', 'acquireP50Ms'),
    cpuMsFor2kJobs: raw.jobs2000CpuMs ?? Number.NaN,
    cpu5kJobsOver2k: ratio('jobs5000CpuMs', 'jobs2000CpuMs'),
    cpuSchedulesOverSingletons: ratio('schedulesCpuMs', 'singletonsCpuMs'),
    megabytesFor2kSchedules: raw.schedulesHeapMb ?? Number.NaN,
  };
  const entries = figureNames.map((name) => {
    const figure = found[name];
    return [name, Number.isFinite(figure) ? figure : null] as const;
  });
  return Object.fromEntries(entries) as Figures;
}

/** A mesh by its voters, and by how many of them there are for each name. */
export interface Shape {
  readonly voters: number;
  readonly replicas?: number;
}

export function pairsName(shape: Shape): string {
  return `pairs${nameOf(shape)}PerS`;
}

/** Of claims from members: all that a voter says and hears is about its votes. */
export function messagesName(shape: Shape): string {
  return `messages${nameOf(shape)}PerVoterAndPair`;
}

/** For claims that voters make. A voter's vote for its own claim needs no message. */
export function ownMessagesName(shape: Shape): string {
  return `messagesAmong${nameOf(shape)}PerVoterAndPair`;
}

function nameOf({ voters, replicas }: Shape): string {
  return `${voters}Voters${replicas === undefined ? '' : `Replicas${replicas}`}`;
}
