/** Implements `lockmesh steal`: takes a lock from its holder, so that the next waiter gets it. */

import { createInterface } from 'node:readline';
import { printableName } from '../../peer/api/printable.ts';
import { describeList, describeMs } from '../../peer/api/words.ts';
import type { LockReport, Observer, StealReport } from '../observer/index.ts';
import { describeHolders } from '../report/explain-lock.ts';
import { withProcesses } from '../report/findings-model.ts';
import { holderIds, lockRows } from '../report/lock-rows.ts';
import { describeUnanswered, verdictOf } from '../report/summary.ts';
import { commandFor } from '../report/text.ts';
import { Failure } from './failure.ts';
import { findLock } from './locks.ts';
import { type CommandResult, print } from './output.ts';

export async function steal(
  observer: Observer,
  name: string,
  isConfirmed: boolean,
): Promise<CommandResult> {
  if (!isConfirmed && !(process.stdin.isTTY && process.stderr.isTTY)) {
    throw new Failure(
      'usage',
      'Cannot prompt for confirmation without a terminal',
      'Pass --yes to skip the prompt.',
    );
  }
  const [report, locks] = await Promise.all([observer.report(), findLock(observer, name)]);
  const shown = printableName(name);
  const verdict = verdictOf(report);
  // Without a quorum, the holder would lose the lock and no waiter would get it.
  if (verdict.grants === 'none') throw notTaken(verdict.text, 'See: npx lockmesh status');
  const exact = locks.locks.find((each) => each.name === name && !each.permits);
  const lock = exact ? { ...exact, lockName: name } : lockRows(locks)[0];
  if (lock === undefined || lock.holders.every(({ kind }) => kind === 'cached')) {
    const unanswered = describeUnanswered(locks);
    if (unanswered !== null)
      throw notTaken(`${shown} may be free. ${unanswered}`, inspectHint(name));
    const nothing = { from: [], next: null, token: null, tookMs: 0, reason: null };
    return resultOf({ name, outcome: 'free', ...nothing });
  }
  if (!report.mesh.allowSteal) {
    const lease = describeMs(report.mesh.lease);
    const restart = `Restart the holder. Its lock will be released within ${lease}.`;
    const fix = withProcesses(restart, holderIds(lock), report);
    throw notTaken('The allowSteal option is not enabled on this mesh', fix);
  }
  if (lock.permits) {
    throw notTaken(
      `${shown} is a semaphore`,
      `To steal one permit, run: ${commandFor('steal', lock.lockName)}`,
    );
  }
  const warning = [
    describeHolders(lock, locks.at),
    'The holder may keep writing. Only a fencing token check in your store can prevent that.',
  ];
  print(warning, process.stderr);
  if (!isConfirmed) await confirm(observer, lock);
  return resultOf(await observer.steal(name));
}

/**
 * Prompts for confirmation, then checks that the holder has not changed. The operator must type the
 * lock name instead of "y", in case they are in the wrong terminal.
 */
async function confirm(observer: Observer, { name, holders }: LockReport): Promise<void> {
  const typed = await ask('Type the lock name to confirm: ');
  if (typed !== name && typed !== printableName(name)) {
    const fix = `Run the command again and type this name at the prompt: ${printableName(name)}`;
    throw notTaken('The name was not confirmed', fix);
  }
  const current = (await observer.locks({ name })).locks[0]?.holders ?? [];
  if (current.every(({ token }) => holders.some((shown) => shown.token === token))) return;
  throw notTaken('The lock has a new holder', inspectHint(name));
}

/** Prompts for a line of input. Resolves to `null` after Ctrl-C or Ctrl-D. */
async function ask(question: string): Promise<string | null> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  const typed = await new Promise<string | null>((resolve) => {
    terminal.once('close', () => resolve(null)).question(question, resolve);
  });
  terminal.close();
  if (typed === null) print([''], process.stderr);
  return typed;
}

function resultOf(json: StealReport): CommandResult {
  const { outcome, from, next, token, tookMs, reason } = json;
  const name = printableName(json.name);
  if (outcome === 'free') {
    return { exitCode: 0, lines: [`${name} is free. There is nothing to steal.`], json };
  }
  if (outcome !== 'taken') {
    const fix = `The holder may have lost the lock despite this error. ${inspectHint(json.name)}`;
    throw notTaken(reason ?? outcome, fix);
  }
  const taken = `Stole ${name} from ${describeList(from)} in ${describeMs(tookMs)}.`;
  const waiter = token === null ? `${next} is next.` : `${next} holds it now, with token ${token}.`;
  return {
    exitCode: 0,
    lines: [`${taken} ${next === null ? 'No calls are waiting.' : waiter}`],
    json,
  };
}

function notTaken(why: string, fix: string): Failure {
  return new Failure('not-taken', `The lock was not stolen. ${why}`, fix);
}

function inspectHint(name: string): string {
  return `See: ${commandFor('locks', name)}`;
}
