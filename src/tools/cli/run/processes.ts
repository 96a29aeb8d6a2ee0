/**
 * Finds and signals the processes in given POSIX sessions. A session's ID is its leader's PID,
 * which is also the ID of its first process group. If processes cannot be listed, only that group
 * is signaled.
 */

import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

/**
 * Returns whether the session has no process left, apart from this one. Two scans must agree,
 * because a single scan can miss a process that starts while its parent exits.
 */
export function hasEnded(session: number): boolean {
  const found = othersIn([session]);
  if (found === null) return session === process.pid || !send(-session, 0);
  return found.length === 0 && !othersIn([session])?.length;
}

/** Signals every process group in the sessions. Returns whether any process was still running. */
export function signalAll(sessions: readonly number[], signal: NodeJS.Signals): boolean {
  const groups = new Set(othersIn(sessions)?.map(({ group }) => group) ?? sessions);
  return [...groups].filter((group) => send(-group, signal)).length > 0;
}

/**
 * Kills all processes in the sessions, except this one. Repeats until a scan finds nothing new,
 * because a process may start between a scan and the signal.
 *
 * @returns whether any process was still running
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

/** Blocks the event loop until the session is empty, or the wall clock reaches `limit`. */
export function blockUntilEnded(session: number, limit: number): void {
  const unchanged = new Int32Array(new SharedArrayBuffer(4));
  while (Date.now() < limit && !hasEnded(session)) Atomics.wait(unchanged, 0, 0, 10);
}

/** Signals a process, or a process group if `target` is negative. Returns whether it exists. */
export function send(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal);
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}

/** Lists the sessions' running processes except this one, or returns `null` if it cannot. */
function othersIn(sessions: readonly number[]): readonly Process[] | null {
  const all = process.platform === 'linux' ? listByProc() : listByPs();
  if (all === null) return null;
  return all.filter(({ id, isRunning, session }) => {
    return isRunning && id !== process.pid && sessions.includes(session);
  });
}

/** Lists all processes. Returns `null` if /proc is missing or is from a different PID namespace. */
function listByProc(): readonly Process[] | null {
  if (readProcess('self')?.id !== process.pid) return null;
  const ids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  return ids.flatMap((id) => readProcess(id) ?? []);
}

/** Lists all processes. On macOS, `ps` shows no sessions, so each group counts as a session. */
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
    // The program name is in parentheses, and may contain any character.
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
    const [state, , group, session] = fields;
    // Zombies count as exited, because a container may never reap them. However, a zombie with
    // several threads is still running: only its main thread has exited.
    const isRunning = state !== 'Z' || Number(fields[17]) > 1;
    const id = Number.parseInt(text, 10);
    return { id, group: Number(group), session: Number(session), isRunning };
  } catch {
    return null; // the process has just exited
  }
}
