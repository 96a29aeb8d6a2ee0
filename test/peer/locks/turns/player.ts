/** Runs a plan on paced peers with a manual clock, and records what the application sees. */

import type { LockLostError, LostReason } from '../../../../src/peer/api/errors.ts';
import type { Lock } from '../../../../src/peer/api/lock.ts';
import type { Peer } from '../../../../src/peer/api/peer.ts';
import type { StepWatcher } from '../../../../src/peer/runtime/runtime.ts';
import { meshOfThree, onePeer, type World } from '../../../support/world.ts';
import { EventLoop } from './event-loop.ts';
import { type Batch, fullDrainMs, type Interruption, type Kind, type Plan } from './plans.ts';

/** The start of a callback, or the moment at which a caller receives its lock. */
export interface Start {
  /** The position among all starts of the run. */
  readonly order: number;
  readonly at: number;
  /** `none` is the `null` of `ifAvailable`. */
  readonly lock: 'held' | 'lost' | 'none';
  readonly isAfterAbort: boolean;
  readonly isAfterClose: boolean;
  endedAt?: number;
  /** When and why the lock's signal reported a loss. */
  loss?: { readonly at: number; readonly reason: LostReason };
  /** Whether the signal had still not aborted once the timers for `maxHold` had run. */
  hasOutlivedMaxHold?: boolean;
}

export interface Call {
  /** The position among all calls of the run. */
  readonly id: number;
  readonly peer: Peer;
  readonly batch: Batch;
  readonly kind: Kind;
  readonly names: readonly [string, ...string[]];
  readonly madeAt: number;
  readonly isMadeWhileClosing: boolean;
  readonly syncMs: number;
  readonly maxHold: number | undefined;
  readonly signal: AbortSignal | undefined;
  /** What the callback throws. */
  readonly error: Error | undefined;
  readonly starts: Start[];
  outcome?: PromiseSettledResult<unknown>;
}

export interface Run {
  readonly plan: Plan;
  readonly calls: readonly Call[];
  /** The plan's interruption, if enough calls started to trigger it. */
  readonly interruption: Interruption | undefined;
  readonly losses: readonly LockLostError[];
  /** The names in every claim that the calls made. */
  readonly claimed: readonly string[];
  /** The names that were held or awaited after all calls had settled. */
  readonly leftOver: readonly string[];
  readonly isStillClosing: boolean;
}

type Held = Pick<Lock, 'signal' | 'throwIfLost'>;

const leaseMs = 10_000;
const yearMs = 365 * 24 * 3_600_000;
const withoutMaxHold: readonly Kind[] = ['election.run', 'worker'];
const withoutSignal: readonly Kind[] = [
  'locks.request, ifAvailable',
  'singleton',
  'schedule',
  'schedule.run',
  'worker',
];

export async function play(plan: Plan): Promise<Run> {
  const claimed: string[] = [];
  const watcher: StepWatcher = {
    onStep(_, { input }) {
      if (input.type !== 'acquire' || input.patience === 'steal') return;
      claimed.push(...input.resources.map(({ name }) => name));
    },
  };
  const options = { allowSteal: true, lease: leaseMs };
  const place = { isPaced: true, isPlain: true, watcher };
  if (plan.peerCount === 1) {
    const { world, peer } = await onePeer(options, place);
    return { ...(await new Player(plan, world, peer, peer).play()), claimed };
  }
  const { world, a, b } = await meshOfThree(options, place);
  return { ...(await new Player(plan, world, a, b).play()), claimed };
}

function namesOf({ kind, nameCount }: Batch, index: number, id: number): Call['names'] {
  const key = index % nameCount;
  switch (kind) {
    case 'withLock, two names':
      return [`row ${key}`, `row ${key + 6}`];
    case 'semaphore.request':
    case 'semaphore.acquire':
      return [`pool ${key % 2}`];
    case 'runOnce':
    case 'singleton':
    case 'election.run':
      return [`${kind} ${key}`];
    case 'schedule':
    case 'schedule.run':
    case 'worker':
      return [`${kind} ${id}`];
    default:
      return [`row ${key}`];
  }
}

function stateOf(lock: Held | null): Start['lock'] {
  try {
    lock?.throwIfLost();
    return lock === null ? 'none' : 'held';
  } catch {
    return 'lost';
  }
}

class Player {
  readonly #plan: Plan;
  readonly #world: World;
  readonly #loop: EventLoop;
  /** The peer that an interruption closes. */
  readonly #local: Peer;
  readonly #remote: Peer;
  readonly #calls: Call[] = [];
  readonly #controller = new AbortController();
  #startCount = 0;
  /** Events, calls and asynchronous work that have not finished. */
  #pendingCount = 0;
  #interruption: Interruption | undefined;
  #isClosed = false;

  constructor(plan: Plan, world: World, local: Peer, remote: Peer) {
    this.#plan = plan;
    this.#world = world;
    this.#loop = new EventLoop(world);
    this.#local = local;
    this.#remote = remote;
  }

  async play(): Promise<Omit<Run, 'claimed'>> {
    const peers = [...new Set([this.#local, this.#remote])];
    const losses: LockLostError[] = [];
    for (const peer of peers) peer.on('lost', (_, error) => losses.push(error));
    for (const { atMs, batches, isRemote } of this.#plan.events) {
      this.#later(atMs, () => {
        for (const batch of batches) this.#makeCalls(isRemote ? this.#remote : this.#local, batch);
      });
    }
    await this.#loop.run(fullDrainMs / 2, () => this.#pendingCount === 0);
    // A closing peer leaves the locks of callbacks that ignore their signal to expire.
    if (this.#local.closing.aborted) await this.#loop.run(2 * leaseMs);

    const leftOver: string[] = [];
    for (const peer of peers) {
      const scope = peer.closing.aborted ? 'local' : 'mesh';
      const { held, pending } = await this.#world.run(peer.query({ scope }), 1);
      leftOver.push(...[...held, ...pending].map(({ name }) => name));
    }
    return {
      plan: this.#plan,
      calls: this.#calls,
      interruption: this.#interruption,
      losses,
      leftOver,
      isStillClosing: this.#local.closing.aborted && !this.#isClosed,
    };
  }

  #track<T>(promise: Promise<T>): Promise<T> {
    this.#pendingCount += 1;
    const finish = (): void => {
      this.#pendingCount -= 1;
    };
    promise.then(finish, finish);
    return promise;
  }

  #later(ms: number, action: () => void): void {
    void this.#track(this.#loop.sleep(ms));
    this.#loop.setTimeout(ms, action);
  }

  #makeCalls(peer: Peer, batch: Batch): void {
    const { kind } = batch;
    const hasSignal = batch.hasSignal && !withoutSignal.includes(kind);
    for (let index = 0; index < batch.count; index++) {
      const id = this.#calls.length;
      const call: Call = {
        id,
        peer,
        batch,
        kind,
        names: namesOf(batch, index, id),
        madeAt: this.#world.now,
        isMadeWhileClosing: peer.closing.aborted,
        syncMs: batch.syncMs[index % batch.syncMs.length] ?? 0,
        maxHold: withoutMaxHold.includes(kind) ? undefined : batch.maxHold,
        signal: hasSignal ? this.#controller.signal : undefined,
        error: batch.throws && index % 3 === 1 ? new Error(`Bad row ${id}`) : undefined,
        starts: [],
      };
      this.#calls.push(call);
      void Promise.allSettled([this.#track(this.#makeCall(call))]).then(([outcome]) => {
        call.outcome = outcome;
      });
    }
  }

  async #makeCall(call: Call): Promise<unknown> {
    const { maxHold, names, peer, signal } = call;
    const [name] = names;
    const options = { maxHold, signal };
    const work = (lock: Held | null): unknown => this.#work(call, lock);
    const hold = (lock: Omit<Lock, 'downgrade'> | null): unknown => lock && this.#hold(call, lock);
    switch (call.kind) {
      case 'withLock':
        return peer.withLock(name, work, options);
      case 'withLock, shared':
        return peer.withLock(name, work, { ...options, mode: 'shared' });
      case 'withLock, two names':
        return peer.withLock(names, work, options);
      case 'locks.request':
        return peer.locks.request(name, options, work);
      case 'locks.request, ifAvailable':
        return peer.locks.request(name, { maxHold, ifAvailable: true }, work);
      case 'acquire':
        return peer.acquire(name, options).then(hold);
      case 'tryAcquire':
        return peer.tryAcquire(name, options).then(hold);
      case 'semaphore.request':
        return peer.semaphore(name, this.#plan.permits).request(work, options);
      case 'semaphore.acquire':
        return peer.semaphore(name, this.#plan.permits).acquire(options).then(hold);
      case 'runOnce':
        return peer.runOnce(name, work, options);
      case 'singleton':
        return peer.singleton(name, work, { per: 'id', remember: 10_000, maxHold })(
          `message ${call.id}`,
        );
      case 'schedule':
        return this.#untilFirstRun(call, (first) => {
          return peer.schedule(name, yearMs, first, { catchUp: yearMs, maxHold });
        });
      case 'schedule.run':
        return peer.schedule(name, yearMs, work, { maxHold }).run();
      case 'election.run':
        return peer.elect(name).run(work, { signal });
      case 'worker':
        return this.#untilFirstRun(call, (first) => peer.singleton(name, first, { per: 'always' }));
    }
  }

  /** Resolves when a job that has no promise of its own has run once, or its peer has closed. */
  #untilFirstRun(call: Call, create: (work: (lock: Held) => unknown) => { stop(): Promise<void> }) {
    return new Promise<void>((resolve) => {
      if (call.isMadeWhileClosing) resolve();
      call.peer.once('close', () => resolve());
      const job = create((lock) => {
        // Stopping a worker aborts its signal, so the start is recorded first.
        try {
          return this.#work(call, lock);
        } finally {
          resolve(job.stop());
        }
      });
    });
  }

  #work(call: Call, lock: Held | null): unknown {
    const start = this.#start(call, lock);
    const finish = (): number => {
      start.endedAt = this.#world.now;
      if (call.error !== undefined) throw call.error;
      return call.id;
    };
    this.#world.stall(call.syncMs);
    const { asyncMs } = call.batch;
    return asyncMs === 0 ? finish() : this.#track(this.#loop.sleep(asyncMs)).then(finish);
  }

  async #hold(call: Call, lock: Omit<Lock, 'downgrade'>): Promise<unknown> {
    try {
      return await this.#work(call, lock);
    } finally {
      await lock.release();
    }
  }

  #start(call: Call, lock: Held | null): Start {
    const start: Start = {
      order: this.#startCount++,
      at: this.#world.now,
      lock: stateOf(lock),
      isAfterAbort: call.signal?.aborted === true,
      isAfterClose: call.peer === this.#local && this.#isClosed,
    };
    call.starts.push(start);
    lock?.signal.addEventListener('abort', () => {
      const reason = lock.signal.reason?.reason;
      if (reason !== undefined) start.loss = { at: this.#world.now, reason };
    });
    if (lock !== null && call.maxHold !== undefined) {
      // The second timer runs a turn later, and therefore after the peer's own timer.
      this.#loop.setTimeout(call.maxHold + 1, () => {
        this.#loop.setTimeout(1, () => {
          start.hasOutlivedMaxHold = start.endedAt === undefined && !lock.signal.aborted;
        });
      });
    }
    const { interruptAfter, interruption } = this.#plan;
    if (interruption !== undefined && this.#startCount === interruptAfter) {
      const interrupt = (): void => this.#interrupt(interruption);
      if (interruption.type === 'abort' && interruption.from === 'callback') interrupt();
      else this.#later(0, interrupt);
    }
    return start;
  }

  #interrupt(interruption: Interruption): void {
    this.#interruption = interruption;
    switch (interruption.type) {
      case 'abort':
        this.#controller.abort(new DOMException('Canceled', interruption.reason));
        break;
      case 'close':
        void this.#track(this.#local.close({ drain: interruption.drain })).then(() => {
          this.#isClosed = true;
        });
        break;
      case 'steal': {
        // The last row of a batch is the most likely to be waiting for its turn.
        const row = this.#calls.findLast(({ names }) => names[0].startsWith('row'))?.names[0];
        void this.#track(this.#remote.withLock(row ?? 'row 0', () => {}, { steal: true }));
        break;
      }
      case 'pause':
        this.#world.stall(leaseMs + 1_000);
    }
  }
}
