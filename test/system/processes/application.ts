/**
 * The application that embeds one peer. Each public method is a command that the parent can send.
 */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ScheduledTask } from 'node-cron';
import type { PeerStatus } from '../../../src/peer/api/status.ts';
import type { MeshState } from '../../../src/protocol/model/configuration.ts';
import { compatible } from '../../support/compatible-per.ts';
import { type MeshChange, proposeChange } from '../../support/mesh-change.ts';
import { Call, names } from './call.ts';
import { type Context, Holder } from './holder.ts';
import { kinds, permits } from './kinds.ts';
import { now, watchStalls } from './messages.ts';

/** The errors with which a call may fail in a correct mesh. */
const expectedErrors = [
  'ERR_DEADLOCK',
  'ERR_LOCK_LOST',
  'ERR_LOCK_STOLEN',
  'ERR_LOCK_TIMEOUT',
  'ERR_NO_QUORUM',
  'InvalidStateError', // this peer campaigns already
  'TimeoutError', // the reason of the call's signal
];

/** The errors that only some kinds of call may end with. */
const kindsByError: Readonly<Record<string, readonly string[]>> = {
  ERR_DEADLOCK: ['holding'],
  ERR_LOCK_TIMEOUT: ['holding', 'semaphore', 'timeout'],
  TimeoutError: ['signal'],
};

export class Application {
  readonly #context: Context;
  readonly #expectedErrors = new Set(expectedErrors);
  readonly #taken: Holder[] = [];
  readonly #permits: Holder[] = [];
  readonly #callers: Promise<unknown>[] = [];
  #tasks: ScheduledTask[] = [];
  #unwatchStalls: (() => void) | undefined;
  #kinds = Object.entries(kinds);
  #isWorking = false;
  #isClosing = false;

  constructor(context: Context) {
    this.#context = context;
    const { parent, peer } = context;
    peer.on('close', (error) => assert.ifError(error));
    peer.on('warning', ({ type, message }) => {
      // A mesh with members has no quorum for one lease after its start. One kind causes overlaps.
      if (type === 'no-quorum' || type === 'job-skipped') return;
      // Many callers of this process campaign for one name, and each leads only briefly.
      if (type === 'same-name' || type === 'early-return') return;
      // The `lost` listener below reports each lost lock, including a leader's.
      if (type === 'lost-leadership') return;
      parent.report({ type: 'incident', what: message });
    });
    peer.on('voter', (voter, state) => {
      if (state === 'unreachable' && !this.#isClosing) parent.report({ type: state, voter });
      parent.report({ type: 'voter', voter, isVoting: state === 'voting', at: now() });
    });
    peer.on('lost', ({ acquiredAt, names }, { reason }) => {
      if (reason !== 'lease') return;
      const loss = { holder: peer.id, names, heldMs: Date.now() - acquiredAt, at: now() };
      parent.report({ type: 'loss', loss });
    });
  }

  ready(): Promise<void> {
    return this.#context.peer.ready();
  }

  status(): PeerStatus {
    return this.#context.peer.status();
  }

  heap(): number {
    globalThis.gc?.();
    return process.memoryUsage().heapUsed;
  }

  block(ms: number): void {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  }

  /** Starts callers that mix the kinds of call, and one caller for each home lock. */
  work(callers: number, without: readonly string[] = []): void {
    this.#kinds = Object.entries(kinds).filter(([kind]) => !without.includes(kind));
    const { parent, peer, setup } = this.#context;
    this.#isWorking = true;
    this.#unwatchStalls ??= watchStalls((stall) => parent.report({ type: 'stall', stall }));
    for (let caller = 0; caller < callers; caller++) this.#repeat(() => this.#call());
    this.#repeat(() => this.#holdHome());
    for (const id of setup.ids.filter((id) => id !== peer.id)) {
      const home = [{ name: `home of ${id}` }];
      this.#repeat(() => new Call(this.#context).acquire(home, { timeout: 2_000 }));
    }
  }

  /** From now on, a call that fails with one of these codes fails the run. */
  forbid(...codes: string[]): void {
    for (const code of codes) this.#expectedErrors.delete(code);
  }

  /** Undoes `forbid`. */
  allow(...codes: string[]): void {
    for (const code of codes) this.#expectedErrors.add(code);
  }

  /** Takes and releases a name until `rest`. Without rivals, each grant needs the voters. */
  pulse(name: string, pauseMs: number): void {
    const beat = async (): Promise<void> => (await this.#acquire(name)).release();
    const caller = async (): Promise<void> => {
      for (; this.#isWorking; await sleep(pauseMs)) await beat().catch((e) => this.#codeOf(e));
    };
    this.#callers.push(caller());
  }

  propose(change: MeshChange): Promise<MeshState> {
    return proposeChange(this.#context.peer, change);
  }

  /** Asks for a name, as a rival does now. If it is granted soon, holds it for `holdMs`. */
  race(name: string, holdMs: number): void {
    const run = async (): Promise<void> => {
      const lock = await this.#context.peer.acquire(name, { timeout: holdMs / 2 });
      const holder = new Holder(this.#context, lock, [{ name }]);
      await sleep(holdMs);
      await holder.release();
    };
    if (this.#isWorking) this.#callers.push(run().catch((error) => this.#codeOf(error)));
  }

  /** Makes calls of all kinds in one turn of the event loop. */
  burst(count: number): void {
    for (let call = 0; call < count; call++) this.#callers.push(this.#call());
  }

  /** Asks for one name more often than the limits allow. @returns the outcomes that occurred */
  async overload(count: number): Promise<string[]> {
    this.#expectedErrors.add('ERR_OVERLOADED');
    const granted = async (): Promise<string> => {
      await (await this.#acquire('x')).release();
      return 'granted';
    };
    const calls = Array.from({ length: count }, () =>
      granted().catch((error) => this.#codeOf(error)),
    );
    return [...new Set(await Promise.all(calls))];
  }

  /** Stops the callers, and waits until their calls have ended. */
  async rest(): Promise<void> {
    this.#isWorking = false;
    await Promise.all(this.#callers.splice(0));
  }

  /** Takes and releases the locks that callers compete for. It never ends if one has leaked. */
  async takeEverything(): Promise<void> {
    const { peer } = this.#context;
    const locks: AsyncDisposable[] = [];
    locks.push(
      await this.#retry(() => peer.acquire([...names, 'leader', 'poller', `home of ${peer.id}`])),
    );
    for (let permit = 0; permit < permits; permit++) {
      locks.push(await this.#retry(() => peer.semaphore('workers', permits).acquire()));
    }
    for (const lock of locks) await lock[Symbol.asyncDispose]();
  }

  /** Takes a lock and keeps it. Waits also while there is no quorum. */
  async take(name: string): Promise<void> {
    this.#taken.push(await this.#retry(() => this.#acquire(name)));
  }

  /** Takes `count` permits of a semaphore that has `total`, and keeps them. @returns the slots */
  takePermits(count: number, total: number): Promise<number[]> {
    const take = async (): Promise<number> => {
      const permit = await this.#context.peer.semaphore('pool', total).acquire();
      this.#permits.push(new Holder(this.#context, permit, [{ name: `pool ${permit.slot}` }]));
      return permit.slot;
    };
    return Promise.all(Array.from({ length: count }, take));
  }

  async hasFreePermit(total: number): Promise<boolean> {
    const permit = await this.#context.peer.semaphore('pool', total).tryAcquire();
    await permit?.release();
    return permit !== null;
  }

  async releasePermits(): Promise<void> {
    await Promise.all(this.#permits.splice(0).map((holder) => holder.release()));
  }

  /** Makes one attempt, and releases at once. @returns `granted`, or the code of the error */
  attempt(name: string): Promise<string> {
    const call = new Call(this.#context);
    const attempted = call.acquire([{ name }]).then(() => call.outcome);
    return attempted.catch((error) => this.#codeOf(error));
  }

  /** Resolves when the voters have received the earlier calls of this peer. */
  async query(): Promise<void> {
    await this.#context.peer.query({ scope: 'mesh' });
  }

  /** Queues `count` callers for one name. Each caller releases the lock at once. */
  async queue(name: string, count: number): Promise<void> {
    const visit = async (): Promise<void> => (await this.#acquire(name)).release();
    await Promise.all(Array.from({ length: count }, () => this.#retry(visit)));
  }

  /** Locks `count` names, 100 at a time. Only locks that are kept go to the history. */
  async takeMany(prefix: string, count: number, then: 'keep' | 'release'): Promise<void> {
    let next = 0;
    const caller = async (): Promise<void> => {
      while (next < count) {
        const name = `${prefix}/${next++}`;
        if (then === 'keep') await this.take(name);
        else await (await this.#retry(() => this.#context.peer.acquire(name))).release();
      }
    };
    await Promise.all(Array.from({ length: 100 }, caller));
  }

  /** Counts the taken locks that are held, and those whose signal has aborted. */
  look(): { held: number; aborted: number } {
    const held = this.#taken.filter((holder) => holder.record('look')).length;
    return { held, aborted: this.#taken.filter(({ lock }) => lock.signal.aborted).length };
  }

  /** Writes with the token of each taken lock. @returns which writes the fenced table accepted */
  write(): Promise<boolean[]> {
    return Promise.all(this.#taken.map((holder) => holder.write()));
  }

  async release(): Promise<void> {
    await Promise.all(this.#taken.splice(0).map((holder) => holder.release()));
  }

  /** Gives node-cron a job for each way to name a fire. */
  async cron(): Promise<void> {
    const { parent, peer } = this.#context;
    const { schedule } = await import('node-cron');
    const run = (job: string, date: Date): void => {
      // 0.9.0 cannot tell frequent calls without a time apart, so only their number counts.
      const by = job === 'frequent' ? ` ${peer.id}` : '';
      parent.report({ type: 'fire', key: `${job} ${date.getTime() / 1_000}${by}` });
    };
    const single = (job: string, seconds: number, fireOf?: (date: Date) => Date | string) => {
      const cron = `*/${seconds} * * * * *`;
      // The clocks differ, so the instances call different due times at the same moment.
      const options = { per: job === 'text' ? 'id' : cron, remember: 4_000, overlap: true };
      const wins = peer.singleton(job, () => true, compatible(peer, options));
      return schedule(cron, ({ date }) => {
        const call = wins(fireOf?.(date)).then((hasWon) => hasWon && run(job, date));
        this.#callers.push(call.catch((error) => this.#codeOf(error)));
      });
    };
    const options = { name: 'job', distributed: true, runCoordinator: peer.runCoordinator() };
    this.#tasks = [
      schedule('* * * * * *', ({ date }) => run('coordinated', date), options),
      single('timed', 1, (date) => date),
      single('text', 1, (date) => date.toISOString()),
      single('frequent', 1),
      single('rare', 6),
    ];
  }

  /** Schedules a job for every second. */
  schedule(): void {
    const { parent, peer } = this.#context;
    peer.schedule('scheduled', '* * * * * *', ({ due }) => {
      parent.report({ type: 'fire', key: `scheduled ${due.getTime() / 1_000}` });
    });
  }

  /** Calls `count` jobs in one turn of the event loop. @returns the jobs that this peer has run */
  async fireMany(count: number, due: number): Promise<number[]> {
    const { peer } = this.#context;
    const ran: number[] = [];
    const options = compatible(peer, { per: 'id', remember: 10_000 });
    const call = (_: unknown, job: number): Promise<unknown> => {
      return peer.singleton(`tenant ${job}`, () => ran.push(job), options)(due);
    };
    await Promise.all(Array.from({ length: count }, call));
    return ran;
  }

  /** Closes the peer while its callers wait and hold. Kept locks are released on their abort. */
  async close(drain = 0): Promise<void> {
    this.#isClosing = true;
    this.#unwatchStalls?.();
    this.#expectedErrors.add('ERR_PEER_CLOSED');
    for (const task of this.#tasks) void task.destroy();
    for (const holder of [...this.#taken, ...this.#permits]) {
      holder.lock.signal.addEventListener('abort', () => void holder.release());
    }
    await Promise.all([this.rest(), this.#context.peer.close({ drain })]);
  }

  async #call(): Promise<void> {
    const [kind, run] = this.#context.random.pick(this.#kinds);
    const call = new Call(this.#context);
    try {
      await run(call, this.#context);
    } catch (error) {
      call.outcome = this.#codeOf(error);
      if (kindsByError[call.outcome]?.includes(kind) === false) throw error;
    }
    const { outcome, waitedMs } = call;
    this.#context.parent.report({ type: 'call', kind, outcome, waitedMs });
  }

  /**
   * Holds this peer's home lock as long as it can. All other peers wait for that lock, so every
   * fault hits a holder that has rivals. After a loss, the holder writes once more, too late.
   */
  async #holdHome(): Promise<void> {
    const { parent, peer } = this.#context;
    const holder = await this.#acquire(`home of ${peer.id}`);
    while (this.#isWorking && holder.record('look')) await sleep(10);
    if (!this.#isWorking) return await holder.release();
    parent.report({ type: 'incident', what: `lost its home lock: ${holder.lock.signal.reason}` });
    await sleep(300);
    await holder.write();
  }

  async #acquire(name: string): Promise<Holder> {
    return new Holder(this.#context, await this.#context.peer.acquire(name), [{ name }]);
  }

  #repeat(step: () => Promise<void>): void {
    const caller = async (): Promise<void> => {
      while (this.#isWorking) {
        await step().catch((error) => this.#codeOf(error));
        await sleep(this.#context.random.below(200));
      }
    };
    this.#callers.push(caller());
  }

  async #retry<T>(attempt: () => Promise<T>): Promise<T> {
    for (; ; await sleep(20)) {
      try {
        return await attempt();
      } catch (error) {
        if (this.#codeOf(error) !== 'ERR_NO_QUORUM') throw error;
      }
    }
  }

  /** @throws the error itself, if a correct mesh never fails with it */
  #codeOf(error: unknown): string {
    const { code, name } = error as Error & { code?: unknown };
    const label = typeof code === 'string' ? code : name;
    if (!this.#expectedErrors.has(label)) throw error;
    return label;
  }
}
