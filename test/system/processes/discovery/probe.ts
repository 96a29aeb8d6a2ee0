/**
 * Callers inside one instance, which append their observations to a file. A file outlives a killed
 * process, and needs no IPC channel to the parent, which PM2 would not provide.
 */

import { openSync, readdirSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LeaderTerm } from '../../../../src/peer/api/election.ts';
import type { Lock } from '../../../../src/peer/api/lock.ts';
import type { Peer } from '../../../../src/peer/api/peer.ts';
import type { ScheduledRun } from '../../../../src/peer/api/schedule.ts';
import type { PeerStatus } from '../../../../src/peer/api/status.ts';
import type { HistoryOperation } from '../../../../src/sim/index.ts';
import { compatible } from '../../../support/compatible-per.ts';
import { type Hold, holdOf } from '../../../support/hold.ts';
import { now } from '../messages.ts';
import { startMixedLoad } from './mixed-load.ts';

/** The part of `peer.status()` that changes rarely. */
export interface View extends Pick<PeerStatus, 'id' | 'state' | 'epoch'> {
  readonly voters: readonly string[];
  /** Whether all voters vote, and no change is under way. */
  readonly isCalm: boolean;
  readonly foundedAt: number | null;
  /** The code of what the peer waits for. */
  readonly waiting: string | null;
}

/** An event that orderly scaling must not cause. */
export interface Incident {
  readonly type: 'warning' | 'loss' | 'acquire' | 'tryAcquire' | 'repeated run';
  readonly code: string;
  readonly message: string;
  /** The run that a warning is about. */
  readonly job?: string | undefined;
  readonly due?: number | undefined;
}

export type News =
  | Incident
  | { readonly type: 'operation'; readonly operation: HistoryOperation }
  | { readonly type: 'view'; readonly view: View }
  /** `createPeer()` has resolved. */
  | { readonly type: 'started' }
  /** `peer.ready()` has resolved. */
  | { readonly type: 'ready' }
  /** The process takes no locks. */
  | { readonly type: 'only votes' }
  | { readonly type: 'run'; readonly job: string; readonly due: number | string }
  /** A call of the job `once` has ended. */
  | { readonly type: 'called' }
  /** How long the home lock would last without a renewal. It shows the lease in force. */
  | { readonly type: 'home'; readonly leftMs: number };

export type Entry = News & { readonly at: number };

/** The method of the probe that an instance calls. */
export type Load = 'jobs' | 'light' | 'mixed' | 'shortLocks' | 'watch' | 'work';

/** The interval of the `jobs` load. A bootstrap fits between two of its runs. */
export const jobIntervalMs = 30_000;

/** What the history needs to know about a lock, a permit or a scheduled run. */
export class Probe {
  readonly #peer: Peer;
  readonly #folder: string;
  readonly #pid: number;
  readonly #file: number;
  #lastHold = 0;
  #lastView = '';
  #stoppedAt = Infinity;

  /** @param pid in a container, any unique number */
  constructor(peer: Peer, folder: string, pid: number = process.pid) {
    this.#pid = pid;
    this.#peer = peer;
    this.#folder = folder;
    this.#file = openSync(join(folder, `${this.#pid}`), 'a');
    this.#note({ type: 'started' });
    peer.on('warning', ({ type, message, job, due }) => {
      this.#note({ type: 'warning', code: type, message, job, due: due?.getTime() });
    });
    peer.on('lost', (_, { reason, message }) =>
      this.#note({ type: 'loss', code: reason, message }),
    );
    for (const event of ['ready', 'unready', 'close'] as const) peer.on(event, () => this.#look());
    peer.ready().then(
      () => this.#note({ type: 'ready' }),
      () => {}, // it has closed
    );
    // Before the application closes its peer.
    for (const signal of ['SIGINT', 'SIGTERM'] as const) {
      process.prependOnceListener(signal, () => {
        this.#stoppedAt = now();
      });
    }
  }

  /** Takes no locks, and only reports its view. */
  watch(): void {
    this.#note({ type: 'only votes' });
    setInterval(() => this.#look(), 100).unref();
  }

  /** Competes for one lock, and holds none for long, so that no claim delays a voter's removal. */
  shortLocks(): void {
    setInterval(() => this.#look(), 100).unref();
    this.#compete();
  }

  /** Works until SIGINT or SIGTERM. Waiting calls begin before the peer is ready. */
  async work(): Promise<void> {
    const peer = this.#peer;
    this.#keepHome(0);
    this.#compete();
    await peer.ready().catch(() => {}); // it has closed
    this.#repeat('tryAcquire', 50, async () => {
      const lock = await peer.tryAcquire(`only for ${this.#pid}`);
      if (lock === null) throw Object.assign(new Error('A free lock was busy'), { code: 'busy' });
      await this.#hold(lock, () => false);
    });
    this.#tryHomes(200);
  }

  /**
   * Waits only for free locks, so each wait is a fault of the mesh. Calls two jobs.
   *
   * @param drainMs how long it needs its home lock after the signal
   */
  light(drainMs = 0): void {
    this.#keepHome(drainMs);
    this.#tryHomes(1_000);
    this.#repeat('acquire', 100, async () => {
      await this.#hold(await this.#peer.acquire(`only for ${this.#pid}`), () => false);
    });
    this.#schedule('once', () => 'the only fire');
    this.#schedule('each second', () => Math.floor(Date.now() / 1_000) * 1_000);
  }

  /** Takes free locks, competes for one that its holder keeps, and has two schedules. */
  service(): void {
    const peer = this.#peer;
    this.#keepHome(0);
    this.#tryHomes(1_000);
    this.#repeat('acquire', 100, async () => {
      await this.#hold(await peer.acquire(`only for ${this.#pid}`), () => false);
    });
    const lead = (term: LeaderTerm): Promise<void> => {
      return this.#observe(holdOf('leader', term), () => !term.signal.aborted, 100);
    };
    peer.singleton('leader', lead, { per: 'always' });
    for (const [job, intervalMs] of Object.entries({ once: 1e12, 'each second': 1_000 })) {
      const options = { catchUp: job === 'once' ? intervalMs : 0 };
      peer.schedule(
        job,
        intervalMs,
        ({ due }) => this.#note({ type: 'run', job, due: +due }),
        options,
      );
    }
  }

  /** Holds its home lock, and schedules a default job and one with retries. */
  jobs(): void {
    this.#keepHome(0);
    for (const [job, options] of Object.entries({ default: {}, retried: { retries: 1 } })) {
      const work = ({ due }: ScheduledRun): void => this.#note({ type: 'run', job, due: +due });
      this.#peer.schedule(job, jobIntervalMs, work, options);
    }
  }

  /** Makes README's four calls, and keeps a semaphore full. */
  mixed(): void {
    setInterval(() => this.#look(), 100).unref();
    startMixedLoad(this.#peer, {
      note: (news) => this.#note(news),
      observe: (hold, goesOn) => this.#observe(hold, goesOn, 100),
      repeat: (pauseMs, call) => this.#repeat('acquire', pauseMs, call),
    });
  }

  #schedule(job: string, dueNow: () => number | string): void {
    this.#repeat('tryAcquire', 1_000, async () => {
      const due = dueNow();
      const run = () => this.#note({ type: 'run', job, due });
      const options = compatible(this.#peer, { per: 'id', remember: 3_600_000 });
      await this.#peer.singleton(job, run, options)(due);
      if (job === 'once') this.#note({ type: 'called' });
    });
  }

  #compete(): void {
    this.#repeat('acquire', 200, async () => {
      const lock = await this.#peer.acquire('crowded');
      const until = now() + 5;
      await this.#hold(lock, () => now() < until, 5);
    });
  }

  #keepHome(drainMs: number): void {
    setInterval(() => this.#look(), 100).unref();
    this.#repeat('acquire', 200, async () => {
      const lock = await this.#peer.acquire(`home of ${this.#pid}`);
      await this.#hold(lock, () => {
        const leftMs = Math.min(lock.deadline - Date.now(), Number.MAX_SAFE_INTEGER);
        if (lock.held) this.#note({ type: 'home', leftMs });
        return now() < this.#stoppedAt + drainMs;
      });
    });
  }

  /** So each home lock has rivals, and a second mesh would grant it twice. */
  #tryHomes(pauseMs: number): void {
    let turn = 0;
    this.#repeat('tryAcquire', pauseMs, async () => {
      const pids = readdirSync(this.#folder);
      const lock = await this.#peer.tryAcquire(`home of ${pids[turn++ % pids.length]}`);
      if (lock !== null) await this.#hold(lock, () => false);
    });
  }

  async #repeat(
    type: 'acquire' | 'tryAcquire',
    pauseMs: number,
    call: () => Promise<void>,
  ): Promise<void> {
    for (; now() < this.#stoppedAt; await sleep(pauseMs)) {
      await call().catch(({ code, message }) => this.#note({ type, code, message }));
    }
  }

  /** Records moments at which the lock was certainly held, as ../holder.ts does. */
  async #observe(lock: Hold, goesOn: () => boolean, stepMs: number): Promise<void> {
    const hold = `${this.#pid}.${++this.#lastHold}`;
    const record = (rest: Pick<HistoryOperation, 'op' | 'result' | 'token'>): boolean => {
      const at = now();
      if (!lock.held) return false;
      const which = { client: this.#peer.id, hold, names: [lock.name] };
      this.#note({ type: 'operation', operation: { ...which, call: at, return: at, ...rest } });
      return true;
    };
    record({ op: 'acquire', result: 'ok', token: lock.token });
    while (goesOn() && record({ op: 'look', result: 'held' })) await sleep(stepMs);
    record({ op: 'release', result: 'ok' });
  }

  async #hold(lock: Lock, goesOn: () => boolean, stepMs = 100): Promise<void> {
    await this.#observe(lock, goesOn, stepMs);
    try {
      lock.throwIfLost(); // a release would hide a loss that no timer has seen yet
    } catch {
      // The `lost` listener has noted it. A closing peer still waits for the release.
    }
    await lock.release();
  }

  #look(): void {
    const { id, state, epoch, voters, change, discovery } = this.#peer.status();
    const view: View = {
      id,
      state,
      epoch,
      voters: voters.map((voter) => voter.id),
      isCalm: change === null && voters.every((voter) => voter.state === 'voting'),
      foundedAt: discovery?.foundedAt ?? null,
      waiting: discovery?.waiting?.code ?? null,
    };
    const text = JSON.stringify(view);
    if (text !== this.#lastView) this.#note({ type: 'view', view });
    this.#lastView = text;
  }

  #note(news: News): void {
    writeSync(this.#file, `${JSON.stringify({ ...news, at: now() })}\n`);
  }
}
