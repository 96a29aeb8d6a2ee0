/** The load of a service that makes README's four calls and keeps a semaphore full. */

import type { Peer } from '../../../../src/peer/api/peer.ts';
import type { ScheduledRun } from '../../../../src/peer/api/schedule.ts';
import { type Hold, holdOf } from '../../../support/hold.ts';
import { now } from '../messages.ts';
import type { News } from './probe.ts';

interface Recorder {
  note(news: News): void;
  /** Records a hold in the history, until it is lost or `goesOn` returns false. */
  observe(hold: Hold, goesOn: () => boolean): Promise<void>;
  /** Repeats a call until the shutdown begins. An error fails the test's current step. */
  repeat(pauseMs: number, call: () => Promise<void>): void;
}

interface Schedule {
  readonly job: string;
  /** The job is due at this second of each minute, and then after every `stepSeconds`. */
  readonly second: number;
  readonly stepSeconds: number;
  /** A job with retries fails each first attempt. */
  readonly retries?: number;
}

/**
 * Ten default jobs take turns, so that a run is due every second. The warnings of a single job
 * could not name every skipped run, because they are limited to one in 10 s.
 */
export const schedules: readonly Schedule[] = [
  ...Array.from({ length: 10 }, (_, second) => ({
    job: `report ${second}`,
    second,
    stepSeconds: 10,
  })),
  { job: 'bill', second: 0, stepSeconds: 5, retries: 10 },
];

/** The permits' names in the history. */
export const permitNames: readonly string[] = Array.from({ length: 6 }, (_, slot) => {
  return permitName(slot);
});

/** Two instances fill the semaphore, but a killed one never holds all of its permits. */
const permitCallers = 4;

/** How long each instance holds the lock `invoice`, while the other instances wait for it. */
export const invoiceMs = 700;

export function startMixedLoad(peer: Peer, { note, observe, repeat }: Recorder): void {
  const work = (hold: Hold, ms: number): Promise<void> => {
    const deadline = now() + ms;
    return observe(hold, () => now() < deadline);
  };
  const keepCalling = (pauseMs: number, call: () => Promise<unknown>): void => {
    repeat(pauseMs, async () => {
      await call().catch((error) => {
        // The probe records a lost lock separately, and a shutdown rejects the waiting calls.
        const isShutdown = error.code === 'ERR_PEER_CLOSED' && peer.closing.aborted;
        if (error.code !== 'ERR_LOCK_LOST' && !isShutdown) throw error;
      });
    });
  };

  keepCalling(0, () => peer.withLock('invoice', (lock) => work(lock, invoiceMs)));

  for (const { job, second, stepSeconds, retries } of schedules) {
    const runJob = async (run: ScheduledRun): Promise<void> => {
      const { attempt, due } = run;
      note({ type: 'run', job: attempt === 1 ? job : `${job}, attempt ${attempt}`, due: +due });
      await work(holdOf(job, run), 200);
      if (retries !== undefined && attempt === 1) throw new Error('deadlock detected');
    };
    peer.schedule(job, `${second}/${stepSeconds} * * * * *`, runJob, { retries });
  }

  peer.singleton('worker', (term) => observe(holdOf('worker', term), () => !term.signal.aborted), {
    per: 'always',
  });

  keepCalling(500, async () => {
    const due = Math.floor(Date.now() / 2_000) * 2_000;
    let hasRun = false;
    const refresh = async (lock: Hold): Promise<void> => {
      await work(lock, 100);
      hasRun = true;
    };
    await peer.runOnce(`refresh ${due}`, refresh, { keep: 3_600_000 });
    // An interrupted function is meant to run again, so only a completed call counts.
    if (hasRun) note({ type: 'run', job: 'refresh', due });
  });

  const semaphore = peer.semaphore('exports', permitNames.length);
  for (let caller = 0; caller < permitCallers; caller++) {
    keepCalling(0, () => {
      // A permit's tokens increase only within its slot.
      return semaphore.request((permit) => work(holdOf(permitName(permit.slot), permit), 300));
    });
  }
}

function permitName(slot: number): string {
  return `permit ${slot}`;
}
