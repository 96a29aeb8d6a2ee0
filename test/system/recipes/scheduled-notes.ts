/** The events that instances log in the scheduler test, and the checks on that log. */

import assert from 'node:assert/strict';

/** The time between two occurrences. */
export const periodMs = 2_000;
export const leaseMs = 4_000;
export const notesFile = 'notes.ndjson';

/** The instances that run the last release. */
export const oldInstances: readonly string[] = ['a', 'b', 'c'];

export interface Call {
  readonly instance: string;
  readonly job: string;
  /** The due time, or else the time of the call, in periods since 1970. */
  readonly fire: number;
}

export type Note =
  | ({ type: 'call' } & Call)
  | ({ type: 'run' } & Call)
  | ({ type: 'crash' } & Call)
  | ({ type: 'overlap' } & Call)
  | { type: 'error'; instance: string; message: string }
  | { type: 'old fire'; instance: string }
  | { type: 'refresh'; instance: string }
  | { type: 'token'; instance: string; token: string }
  | { type: 'voters'; instance: string; count: number };

interface Scheduler {
  readonly title: string;
  readonly job: string;
}

const timer: Scheduler = { title: 'setInterval', job: 'tidy' };

/** The job of each snippet. */
export const schedulers: readonly Scheduler[] = [
  { title: 'node-cron', job: 'nightly' },
  { title: 'node-schedule', job: 'invoices' },
  { title: 'cron', job: 'backup' },
  { title: 'croner', job: 'prices' },
  { title: '@nestjs/schedule', job: 'digest' },
  timer,
];

export function ofType<T extends Note['type']>(
  notes: readonly Note[],
  type: T,
): Extract<Note, { type: T }>[] {
  return notes.filter((note): note is Extract<Note, { type: T }> => note.type === type);
}

/** @returns a line for each scheduler */
export function judge(notes: readonly Note[]): string[] {
  const lines = schedulers.map((it) => judgeFires(notes, it));
  assert.equal(
    ofType(notes, 'old fire').length,
    1,
    'A new instance has repeated an old occurrence',
  );
  const tokens = ofType(notes, 'token').map(({ token }) => token);
  const refreshed = ofType(notes, 'refresh').map(({ instance }) => `the token of ${instance}`);
  assert.equal(refreshed.length, 1, `runOnce ran its work ${refreshed.length} times`);
  assert.deepEqual([...new Set(tokens)], refreshed);
  assert.deepEqual(ofType(notes, 'error'), []);
  return [...lines, `runOnce: 1 run for ${tokens.length} calls`];
}

function judgeFires(notes: readonly Note[], { job, title }: Scheduler): string {
  const firesOf = (calls: readonly Call[]) =>
    calls.flatMap((it) => (it.job === job ? it.fire : []));
  const ran = firesOf(ofType(notes, 'run'));
  const twice = ran.filter((fire, at) => ran.indexOf(fire) !== at);
  assert.deepEqual(twice, [], `${title} ran occurrences twice`);
  // A timer of 0.9.0 measures from the last run, so its calls do not belong to a due time.
  const calls = ofType(notes, 'call').filter(
    (call) => call.job === job && !(job === timer.job && oldInstances.includes(call.instance)),
  );
  const missed = [...new Set(calls.map(({ fire }) => fire)).difference(new Set(ran))];
  // A crashed run blocks its job for about a lease, and each skipped due time is reported.
  const crash = ofType(notes, 'crash')[0] ?? assert.fail('No instance has crashed');
  const skipped = firesOf(ofType(notes, 'overlap'));
  const blockedUntil = crash.fire + leaseMs / periodMs + 1;
  const unexpected = skipped.filter((fire) => fire < crash.fire || fire > blockedUntil);
  assert.deepEqual(unexpected, [], `${title} skipped occurrences that the crash did not block`);
  // The crashed instance may have recorded a run whose work had not started.
  const isExcused = (fire: number): boolean =>
    fire === crash.fire && calls.some((it) => it.fire === fire && it.instance === crash.instance);
  const lost = missed.filter((fire) => !isExcused(fire) && !skipped.includes(fire));
  assert.deepEqual(lost, [], `${title} missed occurrences`);
  return `${title}: ${ran.length} runs, and ${missed.length} missed because of the crash`;
}
