/**
 * Loads the rest of a peer's code shortly after it starts, because a deploy may replace or delete
 * the files later. A short script exits first, and so does not pay for code that it never uses.
 */

import { loadDefaultLogger } from './events/log.ts';
import { loadCroner } from './jobs/timetables/timetable.ts';
import { importPage, importService } from './lazy-tools.ts';
import type { PeerParts } from './peer-parts.ts';
import { nodeTimers } from './runtime/node-timers.ts';

const delayMs = 2_000;

/** Each load blocks the event loop briefly, so let requests and lease renewals run in between. */
const gapMs = 200;

/** Maximum interval between attempts, while a deploy has removed the files. */
const retryMsMax = 60_000;

/** Defined only under Jest, which fails a run if a module loads after the last test. */
declare const jest: unknown;

export function preloadSoon({ emitter, lifecycle, options: { logger } }: PeerParts): void {
  if (typeof jest !== 'undefined') return;
  const loaders: (() => unknown)[] = [importService, importPage, loadCroner];
  if (logger === null) loaders.push(loadDefaultLogger);
  const timers = new Map<() => unknown, NodeJS.Timeout>();
  emitter.add('close', () => {
    for (const timer of timers.values()) nodeTimers.clearTimeout(timer);
  });
  const loadAfter = (ms: number, load: () => unknown): void => {
    if (lifecycle.state === 'closed') return;
    const attempt = async (): Promise<void> => {
      try {
        await load();
      } catch {
        // A call that needs this code reports the error.
        loadAfter(Math.min(2 * ms, retryMsMax), load);
      }
    };
    timers.set(load, nodeTimers.setTimeout(attempt, ms).unref());
  };
  for (const [index, load] of loaders.entries()) loadAfter(delayMs + index * gapMs, load);
}
