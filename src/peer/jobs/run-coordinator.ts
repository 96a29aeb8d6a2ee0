/** Answers node-cron's question whether this instance runs a fire. */

import { nameBytesMax } from '../../protocol/model/resources.ts';
import type { RunCoordinator, RunCoordinatorOptions } from '../api/singleton.ts';
import { isClosedByProgram } from '../events/unawaited.ts';
import { flagOf, isMs, type NameKind, nameOf, optionsOf, refuse } from '../options/checks.ts';
import { after } from '../runtime/alarm.ts';
import { timeOfIso } from '../runtime/iso-time.ts';
import type { FireOfJob } from './job-call.ts';
import type { Jobs } from './jobs.ts';
import { keptMs } from './record-access.ts';

const cron = 'cron:';

const cronKey: NameKind = Object.freeze({
  act: 'run',
  what: 'key',
  bytesMax: nameBytesMax - cron.length,
});

/** A task that never completes keeps so many locks beyond their `ttlMs`. */
const overdueMax = 10;

/** @throws `TypeError` for an invalid option */
export function createRunCoordinator(
  jobs: Jobs,
  options: RunCoordinatorOptions | undefined,
): RunCoordinator {
  const { core, life, runtime } = jobs.context;
  const act = 'create a run coordinator';
  const { overlap: given = true } = optionsOf(options, act, ['overlap']);
  const overlap = flagOf(given, 'overlap', act);
  /** Ends the run of each key. */
  const running = new Map<string, () => void>();
  /** The task of each key whose run has outlasted its `ttlMs`, oldest first. */
  const overdue = new Map<string, string>();
  return {
    shouldRun: async (key, ttlMs) => {
      const lockName = `${cron}${nameOf(key, cronKey)}`;
      if (!isMs(ttlMs))
        return refuse('run', 'ttlMs must be a non-negative number of milliseconds', ttlMs);
      const { fire, name } = partsOf(lockName);
      const job = { name, rememberMs: keptMs(ttlMs), overlap };
      const wasOpen = life.state === 'open';
      const run = await jobs.begin({ job, fire, lockName }).catch((error: unknown) => {
        if (wasOpen && isClosedByProgram(error)) return null;
        throw error;
      });
      if (run === null) return false;
      // The fire is recorded, so it must run here. A closing peer keeps its lock for the task.
      const { claim, held, state } = run.lock.grant;
      if (!held && !(isClosedByProgram(state) && core.driver.holds(claim))) {
        run.end('failed');
        return false;
      }
      const complete = (): void => {
        running.delete(key);
        overdue.delete(key);
        stopListening();
        cancel?.();
        run.end('completed');
      };
      const onOverdue = (): void => {
        // A text may run again now. A task of node-cron still runs, until `onComplete`.
        if (fire.kind === 'text') return complete();
        overdue.set(key, name);
        const ofTask = [...overdue].filter(([, task]) => task === name);
        for (const [oldest] of ofTask.slice(0, -overdueMax)) running.get(oldest)?.();
      };
      // Without overlap, the lock must keep the next run out for as long as this run takes.
      const cancel = overlap && ttlMs < Infinity ? after(runtime, ttlMs, onOverdue) : null;
      let stopListening = (): void => {};
      running.set(key, complete);
      // A closing peer waits for `onComplete`.
      stopListening = run.lock.grant.whenEnded(() =>
        life.state === 'open' ? complete() : cancel?.(),
      );
      return true;
    },
    onComplete: (key) => running.get(key)?.(),
  };
}

/** A key of node-cron is the name of the task, a colon, and the due time. Any other is a text. */
function partsOf(key: string): Pick<FireOfJob, 'fire'> & { readonly name: string } {
  const [, name, date = ''] = /^(.*):(\d{4}-\d\d-\d\dT[\d:.]{12}Z)$/s.exec(key) ?? [];
  const value = timeOfIso(date);
  if (name === undefined || !(value > 0)) return { name: key, fire: { kind: 'text', value: '' } };
  return { name, fire: { kind: 'time', value, isNow: false } };
}
