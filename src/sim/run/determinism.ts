/** Repeats a run, and finds the first event in which the two runs differ. */

import { messageOf } from '../../peer/api/thrown-values.ts';
import { checkpointTasks } from '../world/kernel.ts';
import type { Task } from '../world/schedule.ts';

/** The difference between two runs of one seed. */
interface Difference {
  /** The number of the first event that differs, starting at 1. */
  readonly event: number;
  readonly first: string;
  readonly second: string;
}

/** The fields by which runs are compared. */
interface Recorded {
  readonly failure: { readonly error: unknown } | null;
  readonly hash: string;
  readonly tasks: number;
  readonly checkpoints: readonly string[];
}

/** Repeats the run, and calls `onTask` with each event. */
type Rerun = (onTask?: (task: Task, count: number) => void) => Promise<Recorded>;

/**
 * Repeats a run that has passed. Returns the first difference, or `null` if the runs are equal.
 *
 * The first run may fill a package's cache, which users cannot reset. If the next two runs pass
 * and are equal, the result is `first run only`.
 */
export async function differenceOf(
  recorded: Recorded,
  rerun: Rerun,
): Promise<Difference | 'first run only' | null> {
  const second = await rerun();
  if (isEqual(recorded, second)) return null;
  const third = await rerun();
  if (!isEqual(second, third)) return await firstDifference(firstBlock(second, third), rerun);
  const failure = second.failure ?? third.failure;
  if (failure === null) return 'first run only';
  return { event: second.tasks, first: 'passed', second: `failed (${messageOf(failure.error)})` };
}

function isEqual(one: Recorded, other: Recorded): boolean {
  return one.hash === other.hash && one.tasks === other.tasks;
}

/** Returns the index of the first checkpoint at which the hashes differ. */
function firstBlock(one: Recorded, other: Recorded): number {
  const block = one.checkpoints.findIndex((hash, index) => other.checkpoints[index] !== hash);
  return block === -1 ? Math.min(one.checkpoints.length, other.checkpoints.length) : block;
}

async function firstDifference(block: number, rerun: Rerun): Promise<Difference> {
  const first = await tasksFrom(block * checkpointTasks, rerun);
  const second = await tasksFrom(block * checkpointTasks, rerun);
  const most = Math.max(first.length, second.length);
  for (let at = 0; at < most; at += 1) {
    const one = first[at] ?? 'nothing';
    const other = second[at] ?? 'nothing';
    if (one !== other) {
      return { event: block * checkpointTasks + at + 1, first: one, second: other };
    }
  }
  const same = 'unknown (the difference did not appear when the seed was rerun)';
  return { event: block * checkpointTasks, first: same, second: same };
}

/**
 * Repeats the run, and returns one line per task. Skips the first `from` tasks, and covers the next
 * two checkpoint intervals.
 */
async function tasksFrom(from: number, rerun: Rerun): Promise<readonly string[]> {
  const lines: string[] = [];
  const until = from + 2 * checkpointTasks;
  await rerun((task, count) => {
    if (count > from && count <= until) lines.push(describeTask(task));
  });
  return lines;
}

/** Describes a task in one line. */
function describeTask({ atUs, kind, actor, detail }: Task): string {
  const what = typeof detail === 'string' ? detail : `${detail.length} bytes ${hexOf(detail)}`;
  return `${(atUs / 1_000).toFixed(3)} ms ${actor?.name ?? '-'} ${kind} ${what}`;
}

function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
