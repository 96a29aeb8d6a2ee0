/** Checks the event log of the busy service. */

import assert from 'node:assert/strict';

export const jobCount = 30;
export const intervalMs = 6_000;

export type Event =
  | { type: 'run'; job: number; due: number; lateMs: number; runsInTurn: number }
  | { type: 'write'; name: string; token: number }
  | { type: 'lost'; name: string }
  | { type: 'warning'; kind: string; message: string };

/** Each job blocks for a whole turn's budget, but the instance notices a new turn one job late. */
const runsInTurnMax = 2;

/** Checks the due times from `first` to `last`. @returns a summary */
export function checkEvents(events: readonly Event[], first: number, last: number): string {
  const runs = events
    .filter((it) => it.type === 'run')
    .filter(({ due }) => due >= first && due <= last);
  const expected = jobCount * (1 + (last - first) / intervalMs);
  const started = new Set(runs.map(({ due, job }) => `${job} ${due}`)).size;
  const warnings = events.filter((it) => it.type === 'warning');
  const jobWarnings = warnings.filter(({ kind }) => /^(job-|records|ignored-signal)/.test(kind));
  const faults = {
    missed: expected - started,
    repeated: runs.length - started,
    'lost locks': events.filter((it) => it.type === 'lost').length,
    'stale writes': countStaleWrites(events),
    'job warnings': jobWarnings.length,
  };
  const delays = runs.map(({ lateMs }) => lateMs).sort((one, other) => one - other);
  const runsInTurn = Math.max(0, ...runs.map((it) => it.runsInTurn));
  const summary = [
    `${started} of ${expected} runs`,
    ...Object.entries(faults).map(([name, count]) => `${count} ${name}`),
    `at most ${runsInTurn} runs per turn`,
    `median delay ${delays[delays.length >> 1] ?? '-'} ms`,
    `longest delay ${delays.at(-1) ?? '-'} ms`,
  ].join(', ');
  const samples = new Map(warnings.map(({ kind, message }) => [kind, `${kind}: ${message}`]));
  const isCorrect = Object.values(faults).every((count) => count === 0);
  assert(isCorrect && runsInTurn <= runsInTurnMax, [summary, ...samples.values()].join('\n'));
  return summary;
}

/** Counts the writes that followed a write by a later holder of the same lock. */
function countStaleWrites(events: readonly Event[]): number {
  const tokens = new Map<string, number>();
  let count = 0;
  for (const { name, token } of events.filter((it) => it.type === 'write')) {
    if (token < (tokens.get(name) ?? 0)) count++;
    else tokens.set(name, token);
  }
  return count;
}
