/** An instance whose callbacks do brief synchronous work, as with SQLite. */

import assert from 'node:assert/strict';
import { closeSync } from 'node:fs';
import { createPeer, type Lock, type Peer } from '../../../src/peer/index.ts';
import { takeOrders } from '../../support/parent.ts';

type Work = (lock?: { readonly throwIfLost?: () => void } | null) => void;

export interface Batch {
  /** A key of `calls`. */
  readonly call: string;
  readonly shape: 'burst' | 'loop';
  readonly count: number;
  readonly workMs: number;
  /** If set, the calls cycle through this many names, which all instances share. */
  readonly nameCount?: number;
}

/** How the process ends. `timer` exits in a later loop phase, as a signal handler does. */
export type End = 'exit' | 'throw' | 'timer';

export interface InstanceOrders {
  /** Returns the role of this instance, once its peer is ready. */
  role(): Promise<'voter' | 'member'>;
  /** Takes a lock that the batches do not use. */
  hold(): Promise<void>;
  run(batch: Batch): Promise<{ order: number[]; perTurnMax: number; errors: string[] }>;
  /** Calls a job for each ID, and returns those that ran here. `end` follows the first slice. */
  runJobs(ids: string[], end?: End): Promise<string[]>;
  /** Returns the locks that were lost since the last call. */
  losses(): string[];
  close(): Promise<void>;
}

/** Each way to have lockmesh call `work`, or to continue with it after a call. */
const calls: Record<string, (peer: Peer, name: string, work: Work) => Promise<unknown>> = {
  withLock: (peer, name, work) => peer.withLock(name, work),
  'withLock with maxHold': (peer, name, work) => peer.withLock(name, work, { maxHold: 500 }),
  'withLock on one name': (peer, _, work) => peer.withLock('one', work),
  'withLock on a cached lock': (peer, _, work) => peer.withLock('cached', work, { linger: 1_000 }),
  'locks.request': (peer, name, work) => peer.locks.request(name, work),
  'locks.request on a busy lock': (peer, _, work) => {
    return peer.locks.request(peer.id, { ifAvailable: true }, work);
  },
  'semaphore.request': (peer, _, work) => peer.semaphore('pool', 32).request(work),
  runOnce: (peer, name, work) => peer.runOnce(name, work),
  'a singleton job': (peer, name, work) =>
    peer.singleton('job', work, { per: 'id', remember: 10_000 })(name),
  'election.run': async (peer, name, work) => {
    await using election = peer.elect(name);
    await election.run(work);
  },
  'a worker': (peer, name, work) => {
    return new Promise((resolve) => {
      const once: Work = (term) => {
        work(term);
        resolve(worker.stop());
      };
      const worker = peer.singleton(name, once, { per: 'always' });
    });
  },
  'schedule.run': async (peer, name, work) => {
    await using job = peer.schedule(name, '@yearly', work);
    await job.run();
  },
  acquire: async (peer, name, work) => {
    await using lock = await peer.acquire(name);
    work(lock);
  },
  'tryAcquire on a busy lock': (peer, _, work) => peer.tryAcquire(peer.id).then(work),
  'acquire with an aborted signal': (peer, name, work) => {
    return peer.acquire(name, { signal: AbortSignal.abort() }).catch(() => work());
  },
  'a kept result': (peer, _, work) => {
    return peer.runOnce('kept', () => 1, { keep: 60_000 }).then(() => work());
  },
  'runOnce with an aborted signal': (peer, name, work) => {
    return peer.runOnce(name, () => 1, { signal: AbortSignal.abort() }).catch(() => work());
  },
  resign: async (peer, name, work) => {
    await using election = peer.elect(name);
    await election.resign();
    work();
  },
  query: (peer, _, work) => peer.query({ scope: 'local' }).then(() => work()),
  ready: (peer, _, work) => peer.ready().then(() => work()),
};

const setup = JSON.parse(process.argv[2] ?? '');
const peer = await createPeer({ ...setup, logger: false });
const losses: string[] = [];
peer.on('lost', (_, error) => losses.push(error.message));
const cell = new Int32Array(new SharedArrayBuffer(4));
let batchCount = 0;

const orders: InstanceOrders = {
  async role() {
    await peer.ready();
    return peer.status().voters.some(({ id }) => id === peer.id) ? 'voter' : 'member';
  },
  hold: async () => void (await peer.acquire(peer.id)),
  async run({ call, count, nameCount, shape, workMs }) {
    const makeCall = calls[call];
    assert(makeCall, `Unknown call: ${call}`);
    const prefix = `${peer.id}:${++batchCount}`;
    const result = { order: [] as number[], perTurnMax: 0, errors: [] as string[] };
    let sinceTimer = 0;
    const timer = setInterval(() => {
      sinceTimer = 0;
    }, 1);
    const start = (id: number): Promise<unknown> => {
      const work: Work = (lock) => {
        lock?.throwIfLost?.();
        result.order.push(id);
        result.perTurnMax = Math.max(result.perTurnMax, ++sinceTimer);
        Atomics.wait(cell, 0, 0, workMs);
      };
      const name = nameCount === undefined ? `${prefix}:${id}` : `row:${id % nameCount}`;
      return makeCall(peer, name, work).catch((error) => {
        result.errors.push(String(error));
      });
    };
    const ids = Array.from({ length: count }, (_, id) => id);
    if (shape === 'burst') await Promise.all(ids.map(start));
    else for (const id of ids) await start(id);
    clearInterval(timer);
    return result;
  },
  async runJobs(ids, end) {
    const started: string[] = [];
    const jobMs = 30;
    const endProcess = (): void => {
      process.send?.([{ type: 'started', started }]);
      if (end !== 'throw') process.exit(1);
      closeSync(2); // keeps the stack trace out of the test's output
      throw new Error('An expected crash');
    };
    const work = ({ name }: Lock): void => {
      started.push(name);
      if (end === undefined) return;
      // This comes first, so that the timer is due when the work returns.
      if (started.length === 1) (end === 'timer' ? setTimeout : setImmediate)(endProcess);
      Atomics.wait(cell, 0, 0, jobMs);
    };
    const job = peer.singleton('message', work, { per: 'id', remember: 60_000 });
    await Promise.all(ids.map((id) => job(id)));
    return started;
  },
  losses: () => losses.splice(0),
  close: () => peer.close(),
};
takeOrders(orders);
