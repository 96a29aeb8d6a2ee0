/** The events that instances log in the scheduler test, and the checks on that log. */

import assert from 'node:assert/strict';

/** The time between two fires. It is shorter than the default `remember`, which is the lease. */
export const periodMs = 2_000;
export const leaseMs = 4_000;
export const notesFile = 'notes.ndjson';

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
  | { type: 'error'; instance: string; message: string }
  | { type: 'old fire'; instance: string }
  | { type: 'refresh'; instance: string }
  | { type: 'token'; instance: string; token: string }
  | { type: 'voters'; instance: string; count: number };

/** The job of each snippet, and whether its scheduler passes the due time. */
export const schedulers = [
  { title: 'node-cron', job: 'nightly', isTimed: true },
  { title: 'node-schedule', job: 'invoices', isTimed: true },
  { title: 'cron', job: 'backup', isTimed: false },
  { title: 'croner', job: 'prices', isTimed: false },
  { title: '@nestjs/schedule', job: 'digest', isTimed: false },
] as const;

export function ofType<T extends Note['type']>(
  notes: readonly Note[],
  type: T,
): Extract<Note, { type: T }>[] {
  return notes.filter((note): note is Extract<Note, { type: T }> => note.type === type);
}

/** @returns a line for each scheduler */
export function judge(notes: readonly Note[]): string[] {
  const lines = [...schedulers.map((it) => judgeFires(notes, it)), judgeInterval(notes)];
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

function judgeFires(notes: readonly Note[], scheduler: (typeof schedulers)[number]): string {
  const { isTimed, job, title } = scheduler;
  const { called, ran } = firesOf(notes, job);
  const crash = ofType(notes, 'crash')[0]?.fire ?? assert.fail('No instance has crashed');
  const due = [...new Set(called)];
  const lost = due.filter(
    (fire) => (isTimed ? fire !== crash : fire < crash) && !ran.includes(fire),
  );
  assert(
    lost.length <= (isTimed ? 0 : 1),
    `${title} missed these occurrences during the update: ${lost}`,
  );
  // Calls without a time that wait behind the crashed winner may trade their runs (rule 15.10).
  const named = ran.filter((fire) => isTimed || fire < crash);
  const twice = named.filter((fire, at) => named.indexOf(fire) !== at);
  assert.deepEqual(twice, [], `${title} ran occurrences twice`);
  const missing = due.length - lost.length - ran.length;
  assert(missing >= 0, `${title} ran ${-missing} occurrences twice after the crash`);
  // The crashed instance may have recorded one fire whose work had not started. The update may
  // skip one more. That skip can follow the crash if no surviving instance has run the job yet.
  const maySkipAfterCrash = !isTimed && lost.length === 0 && !hasSurvivorRunJob(notes, job);
  assert(
    missing <= (maySkipAfterCrash ? 2 : 1),
    `${title} missed ${missing} occurrences after the crash`,
  );
  return `${title}: ${ran.length} runs. Missed: ${lost.length} before the crash, ${missing} after`;
}

/**
 * Returns whether an instance that survived the crash had run the job before it. Until it runs a
 * job without due times, a new instance may match each call to the previous fire (rule 15.4).
 */
function hasSurvivorRunJob(notes: readonly Note[], job: string): boolean {
  const crash = ofType(notes, 'crash')[0] ?? assert.fail();
  const laterCalls = ofType(notes, 'call').filter(({ fire }) => fire > crash.fire);
  const survivors = new Set(laterCalls.map(({ instance }) => instance));
  return ofType(notes, 'run').some(
    (run) => run.job === job && run.fire < crash.fire && survivors.has(run.instance),
  );
}

/** Each instance has its own phase, so only the number of runs can be checked. */
function judgeInterval(notes: readonly Note[]): string {
  const { called, ran } = firesOf(notes, 'tidy');
  const periods = Math.max(...called) - Math.min(...called) + 1;
  const summary = `setInterval: ${ran.length} runs in ${periods} periods`;
  // Each winner that stops or crashes may cost one run.
  const winners = ofType(notes, 'run').flatMap((run) => (run.job === 'tidy' ? run.instance : []));
  assert(ran.length <= periods && ran.length >= periods - new Set(winners).size - 2, summary);
  return summary;
}

function firesOf(notes: readonly Note[], job: string): { called: number[]; ran: number[] } {
  const fires = (calls: readonly Call[]) => calls.flatMap((it) => (it.job === job ? it.fire : []));
  return { called: fires(ofType(notes, 'call')), ran: fires(ofType(notes, 'run')) };
}
