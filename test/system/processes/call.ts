/** One call by a caller. Provides the steps from which all kinds of calls are built. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AcquireOptions, Lock, LockMode } from '../../../src/peer/api/lock.ts';
import type { Permit } from '../../../src/peer/api/semaphore.ts';
import type { HistoryName } from '../../../src/sim/index.ts';
import type { Hold } from '../../support/hold.ts';
import { type Context, Holder } from './holder.ts';
import { now } from './messages.ts';

export const names = ['orders', 'stock', 'mail', 'audit', 'users', 'prices'] as const;

type Wanted = Required<HistoryName>;

export class Call {
  /** Stays so if the call ends without a lock and without an error. */
  outcome = 'busy';
  /** How long the call waited for its last answer. */
  waitedMs = 0;
  readonly #context: Context;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Draws a name. Most calls crowd on the first of `names`. Some get a name that is often free. */
  one(mode?: LockMode): Wanted {
    const { random } = this.#context;
    const crowded = random.pick(names.slice(0, 1 + random.below(names.length)));
    const name = random.chance(0.75) ? crowded : `invoice ${random.below(50)}`;
    return { name, mode: mode ?? random.pick(['exclusive', 'shared']) };
  }

  two(): [Wanted, Wanted] {
    const [first, second] = [this.one(), this.one()];
    return first.name === second.name ? this.two() : [first, second];
  }

  /** Draws a time limit. Most are short. Some are long enough for a grant on a busy machine. */
  ms(): number {
    const { random } = this.#context;
    return 1 + random.below(random.chance(0.8) ? 50 : 1_000);
  }

  /** Waits for an answer of the peer, which must come. Records a refusal in the history. */
  async ask<T>(names: readonly HistoryName[], answer: Promise<T>, timeout?: number): Promise<T> {
    const { parent, peer, setup } = this.#context;
    const call = now();
    const refused = (result: 'busy' | 'failed'): void => {
      const asked = { client: peer.id, op: 'acquire', names, call } as const;
      parent.report({ type: 'operation', operation: { ...asked, return: now(), result } });
    };
    const limitMs = timeout === undefined ? setup.patienceMs : timeout + setup.patienceMs / 4;
    const watchdog = setTimeout(() => {
      assert.fail(`A call for ${JSON.stringify(names)} has not settled after ${limitMs} ms`);
    }, limitMs);
    try {
      const value = await answer;
      if (value === null) refused('busy');
      return value;
    } catch (error) {
      refused('failed');
      throw error;
    } finally {
      clearTimeout(watchdog);
      this.waitedMs = now() - call;
    }
  }

  /** Works under a lock for a moment. */
  async work(lock: Hold, held: readonly HistoryName[]): Promise<Holder> {
    const holder = new Holder(this.#context, lock, held);
    await Promise.all([holder.write(), sleep(this.#context.random.below(3))]);
    this.outcome = holder.record('look') ? 'granted' : 'lost';
    return holder;
  }

  /** Works under a lock, if there is one, and releases it. */
  async use(lock: Lock | Permit | null, held: readonly HistoryName[]): Promise<void> {
    if (lock !== null) await (await this.work(lock, held)).release();
  }

  async acquire(wanted: readonly HistoryName[], options: AcquireOptions = {}): Promise<void> {
    const answer = this.#context.peer.acquire(wanted, options);
    await this.use(await this.ask(wanted, answer, options.signal ? 0 : options.timeout), wanted);
  }

  async tryAcquire(wanted: HistoryName): Promise<void> {
    await this.use(await this.ask([wanted], this.#context.peer.tryAcquire(wanted), 0), [wanted]);
  }

  /** Uses the one of two locks that `request` grants. */
  async any(request: (wanted: readonly HistoryName[]) => Promise<Lock | null>): Promise<void> {
    const wanted = this.two();
    const lock = await this.ask(wanted, request(wanted));
    const granted = wanted.filter(({ name }) => name === lock?.name);
    await this.use(lock, granted);
  }
}
