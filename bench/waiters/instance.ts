/** One process of the `waiters` suite. Its callers acquire a lock or a permit in a loop. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type { PeerOptions } from 'lockmesh';
import { takeOrders } from '../../test/support/parent.ts';
import type { Grants } from '../calls.ts';
import { clockMs } from '../clock.ts';
import type { Span } from '../measures/span.ts';

export interface Setup {
  /** The path of a module that exports `createPeer`. */
  readonly entry: string;
  readonly options: PeerOptions;
}

export interface Load {
  readonly callers: number;
  readonly workMs: number;
  /** Selects a semaphore instead of a lock. */
  readonly permits?: number;
  readonly timeout?: number;
}

export interface Orders {
  started(): void;
  ready(): Promise<void>;
  /** Starts at once. Returns all grants, and the CPU time within the span. */
  run(key: string, load: Load, span: Span): Promise<{ grants: Grants; cpuMs: number }>;
  /** Joins the queue of a lock. Returns a time at which the call was still waiting. */
  enqueue(key: string): Promise<number>;
}

/** Enough time for a request to reach every voter. */
const enqueueMs = 50;

const { entry, options }: Setup = JSON.parse(process.argv[2] ?? '');
const { createPeer }: typeof import('lockmesh') = await import(pathToFileURL(entry).href);
const peer = await createPeer(options);

takeOrders({
  started() {},
  ready: () => peer.ready(),
  async run(key, { callers, permits, timeout, workMs }, { fromMs, untilMs }) {
    const semaphore = permits === undefined ? null : peer.semaphore(key, permits);
    const grants: number[] = [];
    const loops = Array.from({ length: callers }, async () => {
      // Random starts and work times keep a semaphore's grants from arriving in waves.
      if (semaphore) await sleep(workMs * Math.random());
      while (clockMs() < untilMs) {
        const calledAt = clockMs();
        const lock = await (semaphore?.acquire({ timeout }) ?? peer.acquire(key, { timeout }));
        const grantedAt = clockMs();
        if (workMs > 0) await sleep(semaphore ? workMs * (0.5 + Math.random()) : workMs);
        grants.push(calledAt, grantedAt, clockMs());
        await lock.release();
      }
    });
    await sleep(Math.max(0, fromMs - clockMs()));
    const before = process.cpuUsage();
    await sleep(Math.max(0, untilMs - clockMs()));
    const { system, user } = process.cpuUsage(before);
    await Promise.all(loops);
    return { grants: Float64Array.from(grants), cpuMs: (system + user) / 1_000 };
  },
  async enqueue(key) {
    void peer.acquire(key);
    await sleep(enqueueMs);
    assert.equal(peer.status().pending, 1, 'The call is not waiting');
    return clockMs();
  },
} satisfies Orders);
