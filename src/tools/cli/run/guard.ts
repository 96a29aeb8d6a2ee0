/**
 * The program between `lockmesh run` and the command. It ends the command if `lockmesh run` is
 * killed, or does not renew the limits.
 *
 * The guard leads a session, so no signal for the group of `lockmesh run` reaches it. The command
 * starts in that session. As under `flock`, it leads nothing, and may start a group or a session.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import type { End, Limits, News, Order, Program } from './messages.ts';
import { isMissingFromPath } from './path-search.ts';
import { hasEnded, killAll, send, signalAll } from './processes.ts';

const pollMs = 50;
/** Processes such as `tee` end a moment after the command. That is not worth a message. */
const quietPolls = 20;

let command: ChildProcess | undefined;
/** The session that the command may start, and then that of the guard. */
let sessions: readonly number[] = [];
let isCutShort = false;
let timers: readonly NodeJS.Timeout[] = [];

// A signal for the group of the command also reaches the guard, which must stay.
for (const name of 'ABRT ALRM HUP INT IO PWR QUIT TERM USR1 USR2 VTALRM XCPU'.split(' ')) {
  process.on(`SIG${name}`, () => {});
}
process.on('disconnect', kill);
process.on('message', (order: Order) => {
  if (order.type === 'start') start(order.program, order.limits);
  else if (order.type === 'renew') renew(order.limits);
  else if (order.type === 'signal') pass(order.signal);
  else kill();
});

function start({ file, args, env }: Program, limits: Limits): void {
  if (Date.now() >= limits.termAt) return finish({ type: 'cut-short' });
  const fail = (error: unknown): void => {
    const code = error instanceof Error && 'code' in error ? error.code : error;
    finish({
      type: 'unstarted',
      code: isMissingFromPath(file, env.PATH) ? 'ENOENT' : String(code),
    });
  };
  try {
    command = spawn(file, args, { env, stdio: 'inherit' }).on('error', fail);
    if (command.pid === undefined) return;
    command.on('exit', (code, signal) => {
      awaitRest(code ?? 128 + (signal === null ? 0 : constants.signals[signal]), 0);
    });
    watch([command.pid, process.pid]);
    renew(limits);
  } catch (error) {
    fail(error);
  }
}

function watch(next: readonly number[]): void {
  sessions = next;
  tell({ type: 'running', sessions });
}

/** After SIGTERM, the time of SIGKILL stays. The command cannot undo what it began to stop. */
function renew({ termAt, killAt }: Limits): void {
  if (isCutShort || sessions.length === 0) return;
  for (const timer of timers) clearTimeout(timer);
  const now = Date.now();
  timers = [setTimeout(terminate, termAt - now), setTimeout(kill, killAt - now)];
}

function pass(signal: NodeJS.Signals): void {
  // These two have a meaning for one program, and would end its children.
  if (signal !== 'SIGUSR1' && signal !== 'SIGUSR2') signalAll(sessions, signal);
  else if (command?.pid && (command.exitCode ?? command.signalCode) === null)
    send(command.pid, signal);
}

function terminate(): void {
  if (signalAll(sessions, 'SIGTERM')) isCutShort = true;
}

/** It repeats, because a search can miss a process. */
function kill(): void {
  if (sessions.length === 0) return;
  if (killAll(sessions)) isCutShort = true;
  setTimeout(kill, pollMs);
}

function awaitRest(exitCode: number, polls: number): void {
  // The system may give the id of an ended session to another process.
  const rest = sessions.filter((session) => !hasEnded(session));
  if (rest.length < sessions.length) watch(rest);
  if (rest.length === 0) {
    return finish(isCutShort ? { type: 'cut-short' } : { type: 'exited', exitCode });
  }
  if (polls === quietPolls && !isCutShort) tell({ type: 'outlived' });
  setTimeout(awaitRest, polls < quietPolls ? pollMs : 5 * pollMs, exitCode, polls + 1);
}

/** The guard ends with its whole group, so a process that no search has found ends too. */
function finish(end: End): void {
  tell(end, () => send(-process.pid, 'SIGKILL'));
}

/** With a callback, a closed channel is no uncaught error. */
function tell(news: News, then = (): void => {}): void {
  process.send?.(news, then);
}
