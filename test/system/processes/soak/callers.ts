/**
 * The workload of one soak test instance. It retains nothing, so only the peer can fill the heap.
 */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Lock, Peer } from 'lockmesh';
import type { HistoryOperation } from '../../../../src/sim/index.ts';
import { now } from '../messages.ts';

export type News =
  | { readonly type: 'count'; readonly what: string; readonly count: number }
  | { readonly type: 'operation'; readonly operation: HistoryOperation }
  | { readonly type: 'fire'; readonly key: string };

/** What the callers count if all goes well. */
export const successes = ['new names', 'hot locks', 'permits', 'fires', 'runOnce'] as const;

/** A stalled machine may cause these errors. Any other error ends the process. */
const excusable = ['ERR_LOCK_LOST', 'ERR_LOCK_TIMEOUT', 'ERR_NO_QUORUM'];
const timeout = 30_000;
const batchSize = 200;

export class Callers {
  readonly #peer: Peer;
  readonly #report: (news: News) => void;
  #lastName = 0;
  #lastHold = 0;
  #isWorking = true;

  constructor(peer: Peer, report: (news: News) => void) {
    this.#peer = peer;
    this.#report = report;
    peer.on('warning', ({ type }) => this.#count(`warning ${type}`));
    peer.on('lost', (_, { reason }) => this.#count(`lost lock (${reason})`));
  }

  work(namesPerSecond: number): void {
    const peer = this.#peer;
    const startedAt = now();
    // After a stall, this caller catches up.
    this.#repeat(20, async () => {
      const isDue = () => this.#lastName < ((now() - startedAt) / 1_000) * namesPerSecond;
      while (this.#isWorking && isDue()) await this.#takeNewNames();
    });
    this.#repeat(200, async (tick) => {
      const lock = await peer.acquire(`hot ${tick % 3}`, { timeout });
      await this.#hold(lock, lock.name);
      this.#count('hot locks');
    });
    this.#repeat(400, async () => {
      const permit = await peer.semaphore('permits', 2).acquire({ timeout });
      assert(permit.slot < 2, `A semaphore of 2 permits gave the slot ${permit.slot}`);
      await this.#hold(permit, `permit ${permit.slot}`);
      this.#count('permits');
    });
    this.#repeat(1_000, (tick) => this.#fire('by time', tick * 1_000));
    this.#repeat(1_000, (tick) => this.#fire('by text', `event ${tick}`));
    this.#repeat(250, async (tick) => {
      const name = `once ${tick}`;
      const work = (): string => {
        this.#count('runOnce');
        return name;
      };
      assert.equal(await peer.runOnce(name, work, { keep: 1_000 }), name);
    });
  }

  /** Starts no further call. */
  stop(): void {
    this.#isWorking = false;
  }

  /** All instances call at the same ticks of the wall clock, so they compete. */
  async #repeat(everyMs: number, call: (tick: number) => Promise<void>): Promise<void> {
    for (let tick = 0; ;) {
      tick = Math.max(tick + 1, Math.ceil(Date.now() / everyMs));
      await sleep(Math.max(0, tick * everyMs - Date.now()));
      if (!this.#isWorking) return;
      await call(tick).catch((error) => this.#excuse(error));
    }
  }

  async #takeNewNames(): Promise<void> {
    let granted = 0;
    const take = async (): Promise<void> => {
      const name = `name ${process.pid} ${performance.timeOrigin} ${++this.#lastName}`;
      const lock = await this.#peer.acquire(name, { timeout });
      granted += 1;
      await lock.release();
    };
    const batch = Array.from({ length: batchSize }, take);
    await Promise.all(batch.map((call) => call.catch((error) => this.#excuse(error))));
    this.#count('new names', granted);
  }

  async #fire(job: string, due: number | string): Promise<void> {
    const work = (): void => {
      this.#report({ type: 'fire', key: `${job}: ${due}` });
      this.#count('fires');
    };
    // The mesh remembers a text for longer than a stall can delay its call.
    await this.#peer.singleton(job, work, { per: 'id', remember: 2 * timeout })(due);
  }

  /** Records moments at which the lock was certainly held, as ../holder.ts does. */
  async #hold(lock: Omit<Lock, 'downgrade'>, name: string): Promise<void> {
    const which = { client: this.#peer.id, hold: `${this.#peer.id}.${++this.#lastHold}` };
    const record = (rest: Pick<HistoryOperation, 'op' | 'token'>): void => {
      const at = now();
      if (!lock.held) return;
      const times = { call: at, return: at };
      const operation = { ...which, ...times, ...rest, names: [name], result: 'ok' } as const;
      this.#report({ type: 'operation', operation });
    };
    record({ op: 'acquire', token: lock.token });
    await sleep(10);
    record({ op: 'release' });
    await lock.release();
  }

  #excuse(error: { code: string }): void {
    if (error.code === 'ERR_PEER_CLOSED' && !this.#isWorking) return;
    if (!excusable.includes(error.code)) throw error;
    this.#count(`failed call (${error.code})`);
  }

  #count(what: string, count = 1): void {
    this.#report({ type: 'count', what, count });
  }
}
