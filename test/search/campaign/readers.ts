/**
 * Readers that request the lock again inside their callbacks, and the writers that wait for them.
 *
 * No writer may acquire the lock while a reader's callback is running. In stories without faults, a
 * writer may wait for 16 round trips, plus five times the longest time that a reader holds one
 * lock.
 */

import { type Lock, LockLostError } from '../../../src/peer/index.ts';
import type { Call } from './calls.ts';
import type { Run } from './run.ts';

export const readerGoal = 'an inner lock outlived its outer lock while a writer waited';

/** The first lock of a chain, one within it, and three that begin after the first has ended. */
const chainMax = 5;

export class Readers {
  /** How long a call may need if nothing is in its way. It has no bound in a mesh with faults. */
  answerMsMax: number = Infinity;
  readonly #run: Run;
  readonly #reading = new Map<Lock, Call>();
  #writers = 0;

  constructor(run: Run) {
    this.#run = run;
  }

  /** Each callback asks for the next of `names`, and waits for the whole inner call. */
  nest(call: Call, left: number = call.names.length): Promise<void> {
    const run = this.#run;
    const askedAtMs = run.sim.now;
    return this.#read(call, async (lock) => {
      const waitedMs = run.sim.now - askedAtMs;
      const isPrompt = left === call.names.length || waitedMs <= this.answerMsMax;
      run.check(
        'readers',
        isPrompt,
        `${call.id} waits ${waitedMs} ms for a lock that it already holds`,
      );
      await call.sleep(call.holdMs / call.names.length);
      if (left > 1 && lock.held) await this.nest(call, left - 1);
    });
  }

  /** Each callback asks for the next of `names`, and ends while the inner call goes on. */
  async chain(call: Call): Promise<void> {
    const stepMs = call.holdMs / call.names.length / 2;
    const links: Promise<unknown>[] = [];
    const link = (outer?: Lock): void => {
      const read = this.#read(call, async (lock) => {
        const wasWithin = outer?.held === true;
        await call.sleep(stepMs);
        if (links.length < call.names.length) link(lock);
        await call.sleep(stepMs);
        const hasOutlived = wasWithin && lock.token === outer.token && lock.held && !outer.held;
        if (hasOutlived && this.#writers > 0) this.#run.sim.sometimes(readerGoal);
      });
      links.push(read.catch((error: unknown) => error));
    };
    link();
    const errors: unknown[] = [];
    for (const each of links) errors.push(await each);
    for (const error of errors) if (error !== undefined) throw error;
  }

  /** Writes at once. `holdMs` is the longest time for which a reader holds one lock. */
  async write({ holdMs, id, peer }: Call): Promise<void> {
    const run = this.#run;
    const askedAtMs = run.sim.now;
    this.#writers += 1;
    const lock = await peer.acquire('x').finally(() => (this.#writers -= 1));
    const waitedMs = run.sim.now - askedAtMs;
    const isFair = waitedMs <= this.answerMsMax + chainMax * holdMs;
    run.check('starvation', isFair, `The writer ${id} waits ${waitedMs} ms for readers`);
    for (const [{ held, signal }, reader] of lock.held ? this.#reading : []) {
      const isOver = !held && (signal.aborted || run.sim.node(reader.id).isPaused);
      const message = `${id} writes while a callback of ${reader.id} reads`;
      run.check('readers', isOver || !run.isAlive(reader.peer), message);
    }
    await lock.release();
  }

  async #read(call: Call, work: (lock: Lock) => Promise<void>): Promise<void> {
    let ended: Promise<unknown> | undefined;
    const read = call.peer.locks.request('x', { mode: 'shared' }, (lock) => {
      this.#reading.set(lock, call);
      ended = work(lock).finally(() => this.#reading.delete(lock));
      return ended;
    });
    // A lost lock ends the call before its callback.
    await read.catch((error: unknown) => {
      if (error instanceof LockLostError) return ended;
      throw error;
    });
  }
}
