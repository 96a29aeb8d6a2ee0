/** A child process of job-service.ts. The parent sets its wall clock, and decides each outcome. */

import type { PeerOptions, ScheduleOptions } from '../../../src/peer/index.ts';
import { report, takeOrders } from '../parent.ts';

export interface Job {
  readonly when: string;
  readonly options: ScheduleOptions;
}

export interface Clock {
  readonly offsetMs: number;
  /** The clock stops at this time. */
  readonly stopsAt?: number;
}

export interface JobSetup extends Job {
  /** The URL of a module that exports `createPeer`. */
  readonly library: string;
  readonly peer: PeerOptions;
  readonly clock: Clock;
}

export interface JobOrders {
  setClock(clock: Clock): void;
  finish(error: string | null): void;
  ready(): Promise<void>;
  /** Waits in the queue of the job's lock, behind the schedules. */
  passLock(): Promise<void>;
  close(): Promise<void>;
}

export interface AttemptEvent {
  readonly type: 'started' | 'completed' | 'failed' | 'aborted';
  readonly due: number;
  readonly attempt: number;
}

export type JobNews = AttemptEvent | { readonly type: 'warning'; readonly text: string };

const setup: JobSetup = JSON.parse(process.argv[2] ?? '');
let { clock } = setup;
let finish: JobOrders['finish'] | undefined;

// lockmesh captures `Date.now` when it loads.
const realNow = Date.now;
Date.now = () => Math.min(realNow() + clock.offsetMs, clock.stopsAt ?? Infinity);
const { createPeer }: typeof import('../../../src/peer/index.ts') = await import(setup.library);

const peer = await createPeer(setup.peer);
peer.on('warning', ({ type, message }) => report({ type: 'warning', text: `${type}: ${message}` }));
peer.schedule(
  'nightly',
  setup.when,
  async ({ attempt, due, signal }) => {
    const note = (type: AttemptEvent['type']) => report({ type, due: due.getTime(), attempt });
    note('started');
    const error = await new Promise((resolve) => {
      finish = resolve;
      signal.addEventListener('abort', () => resolve(signal.reason));
    });
    if (error === null) return note('completed');
    note(signal.aborted ? 'aborted' : 'failed');
    throw error;
  },
  setup.options,
);

takeOrders({
  setClock(next) {
    clock = next;
  },
  finish: (error) => finish?.(error),
  ready: () => peer.ready(),
  passLock: () => peer.locks.request('nightly', () => {}),
  close: () => peer.close(),
} satisfies JobOrders);
