/**
 * Finds and signals the processes of a command. The command leads a session, so its id also names
 * that session and the first process group in it.
 */

import { readdirSync, readFileSync } from 'node:fs';

/** The process groups in which a process of the command still runs. */
export function groupsOf(command: number): readonly number[] {
  const ids = listProcesses();
  if (ids === null) return send(-command, 0) ? [command] : [];
  const running = new Set<number>();
  for (const id of ids) {
    const { group, isRunning, session } = readProcess(id) ?? {};
    if (group !== undefined && session === command && isRunning) running.add(group);
  }
  return [...running];
}

/** @returns whether a process of the command still ran */
export function signalAll(command: number, signal: NodeJS.Signals): boolean {
  const groups = groupsOf(command);
  for (const group of groups) send(-group, signal);
  return groups.length > 0;
}

/** Blocks this process until the session of `leader` has ended, or the wall clock is at `limit`. */
export function blockUntilEnded(leader: number, limit: number): void {
  const unchanged = new Int32Array(new SharedArrayBuffer(4));
  while (Date.now() < limit && groupsOf(leader).length > 0) Atomics.wait(unchanged, 0, 0, 10);
}

/** @returns whether the target exists */
export function send(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal);
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}

/** `null` without the /proc of Linux, or if that /proc belongs to another namespace. */
function listProcesses(): readonly string[] | null {
  if (readProcess('self')?.id !== process.pid) return null;
  return readdirSync('/proc').filter((name) => /^\d+$/.test(name));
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
