/**
 * Finds and signals the processes of some sessions. The id of a session is that of its leader, and
 * also names its first process group. Without a list of processes, only that group is reached.
 */

import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

/** A search can miss a process that starts while its parent ends. So two searches must agree. */
export function hasEnded(session: number): boolean {
  const found = othersIn([session]);
  if (found === null) return session === process.pid || !send(-session, 0);
  return found.length === 0 && !othersIn([session])?.length;
}

/** @returns whether a process still ran */
export function signalAll(sessions: readonly number[], signal: NodeJS.Signals): boolean {
  const groups = new Set(othersIn(sessions)?.map(({ group }) => group) ?? sessions);
  return [...groups].filter((group) => send(-group, signal)).length > 0;
}

/**
 * Searches until it finds no new process, because one may start between a search and the signal.
 *
 * @returns whether a process still ran
 */
export function killAll(sessions: readonly number[]): boolean {
  const killed = new Set<number>();
  for (;;) {
    const found = othersIn(sessions)?.filter(({ id }) => !killed.has(id));
    if (found === undefined) return signalAll(sessions, 'SIGKILL');
    if (found.length === 0) return killed.size > 0;
    for (const { id, group } of found) {
      if (group !== process.pid) send(-group, 'SIGKILL');
      send(id, 'SIGKILL');
      killed.add(id);
    }
  }
}

/** Blocks this process until the session has ended, or the wall clock is at `limit`. */
export function blockUntilEnded(session: number, limit: number): void {
  const unchanged = new Int32Array(new SharedArrayBuffer(4));
  while (Date.now() < limit && !hasEnded(session)) Atomics.wait(unchanged, 0, 0, 10);
}

/** @returns whether the target exists */
export function send(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal);
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}

/** The running processes, except this one. `null` if the system gives no list. */
function othersIn(sessions: readonly number[]): readonly Process[] | null {
  const all = process.platform === 'linux' ? listByProc() : listByPs();
  if (all === null) return null;
  return all.filter(({ id, isRunning, session }) => {
    return isRunning && id !== process.pid && sessions.includes(session);
  });
}

/** `null` without /proc, or if it belongs to another namespace. */
function listByProc(): readonly Process[] | null {
  if (readProcess('self')?.id !== process.pid) return null;
  const ids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  return ids.flatMap((id) => readProcess(id) ?? []);
}

/** The `ps` of macOS shows no sessions, so each group counts as one. */
function listByPs(): readonly Process[] | null {
  const args = ['-A', '-o', 'pid,pgid,stat'];
  const { pid, status, stdout } = spawnSync('/bin/ps', args, { encoding: 'latin1' });
  if (status !== 0) return null;
  return [...stdout.matchAll(/^ *(\d+) +(\d+) +(\S)/gm)].map(([, id, group, state]) => {
    const isRunning = state !== 'Z' && Number(id) !== pid;
    return { id: Number(id), group: Number(group), session: Number(group), isRunning };
  });
}

interface Process {
  readonly id: number;
  readonly group: number;
  readonly session: number;
  readonly isRunning: boolean;
}

function readProcess(name: string): Process | null {
  try {
    const text = readFileSync(`/proc/${name}/stat`, 'latin1');
    // The name of the program stands in parentheses, and may contain any character.
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
    const [state, , group, session] = fields;
    // A container may never reap its zombies. A zombie with threads has only lost its first thread.
    const isRunning = state !== 'Z' || Number(fields[17]) > 1;
    const id = Number.parseInt(text, 10);
    return { id, group: Number(group), session: Number(session), isRunning };
  } catch {
    return null; // it has just ended
  }
}
