/**
 * The program between `lockmesh run` and the command. It ends the command if `lockmesh run` is
 * killed, or does not renew the limits. No signal for `lockmesh run` or the command reaches it,
 * because each of the three has its own session.
 */

import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import type { End, Limits, News, Order, Program } from './messages.ts';
import { groupsOf, send, signalAll } from './processes.ts';

const pollMs = 50;
/** Processes such as `tee` end a moment after the command. That is not worth a message. */
const quietPolls = 20;

let pid: number | null = null;
let hasExited = false;
let isCutShort = false;
let timers: readonly NodeJS.Timeout[] = [];

// A service manager signals all processes of a unit. The guard must stay until the command ends.
for (const signal of ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2']) {
  process.on(signal, () => {});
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
    finish({ type: 'unstarted', code: String(code) });
  };
  try {
    const child = spawn(file, args, { env, stdio: 'inherit', detached: true }).on('error', fail);
    const started = child.pid;
    if (started === undefined) return;
    pid = started;
    child.on('exit', (code, signal) => {
      hasExited = true;
      awaitRest(started, code ?? 128 + (signal === null ? 0 : constants.signals[signal]), 0);
    });
    tell({ type: 'started', pid });
    renew(limits);
  } catch (error) {
    fail(error);
  }
}

/** After SIGTERM, the time of SIGKILL stays. The command cannot undo what it began to stop. */
function renew({ termAt, killAt }: Limits): void {
  if (isCutShort || pid === null) return;
  for (const timer of timers) clearTimeout(timer);
  const now = Date.now();
  timers = [setTimeout(cut, termAt - now, 'SIGTERM'), setTimeout(kill, killAt - now)];
}

function pass(signal: NodeJS.Signals): void {
  if (pid === null) return;
  // These two have a meaning for one program, and would end its children.
  if (signal !== 'SIGUSR1' && signal !== 'SIGUSR2') signalAll(pid, signal);
  else if (!hasExited) send(pid, signal);
}

function cut(signal: NodeJS.Signals): void {
  if (pid !== null && signalAll(pid, signal)) isCutShort = true;
}

/** It repeats, because a process may start a new group between the search and the signal. */
function kill(): void {
  if (pid === null) return;
  cut('SIGKILL');
  setTimeout(kill, pollMs);
}

/** A search can miss a process that starts while its parent ends. So two searches must agree. */
function awaitRest(command: number, exitCode: number, polls: number): void {
  if (groupsOf(command).length === 0 && groupsOf(command).length === 0) {
    return finish(isCutShort ? { type: 'cut-short' } : { type: 'exited', exitCode });
  }
  if (polls === quietPolls && !isCutShort) tell({ type: 'outlived' });
  setTimeout(awaitRest, polls < quietPolls ? pollMs : 5 * pollMs, command, exitCode, polls + 1);
}

function finish(end: End): void {
  pid = null; // the system may give this id to another process
  tell(end, () => process.exit());
}

/** With a callback, a closed channel is no uncaught error. */
function tell(news: News, then = (): void => {}): void {
  process.send?.(news, then);
}
