/**
 * Work that only one instance of an application runs: a job of a scheduler, or work that always
 * runs.
 */

import { nameBytesMax } from '../../protocol/model/resources.ts';
import type { LeaderWork } from '../api/election.ts';
import type { LockmeshError } from '../api/errors.ts';
import type { Lock } from '../api/lock.ts';
import type {
  DateLike,
  Fire,
  RunCoordinator,
  RunningSingleton,
  SingletonFire,
  SingletonOptions,
  StandingSingletonOptions,
  UntimedFire,
} from '../api/singleton.ts';
import type { CampaignHost } from '../elections/campaign.ts';
import { StandingSingleton } from '../elections/standing-singleton.ts';
import { unawaited } from '../events/unawaited.ts';
import type { HeldLock } from '../locks/held-lock.ts';
import { acquireRequestOf } from '../locks/lock-request.ts';
import { lockName, type NameKind, nameOf, recordOf, refuse } from '../options/call-checks.ts';
import { isRecord } from '../options/option-checks.ts';
import { Alarm } from '../runtime/alarm.ts';

export class Singletons {
  readonly #host: CampaignHost;
  readonly #standing = new Set<StandingSingleton>();
  #isClosed = false;

  constructor(host: CampaignHost) {
    this.#host = host;
  }

  /** @throws `TypeError` for an invalid name, function or option */
  make(
    name: string,
    work: ((lock: Lock) => unknown) | LeaderWork<unknown>,
    options: SingletonOptions | StandingSingletonOptions,
  ): SingletonFire<unknown> | RunningSingleton {
    return isStanding(work, options)
      ? this.#always(name, work, options)
      : this.#perFire(name, work, options);
  }

  /** Aborts the work of standing singletons with `error`. New fires are refused. */
  close(error: LockmeshError): void {
    this.#isClosed = true;
    for (const standing of this.#standing) standing.end(error);
  }

  runCoordinator(): RunCoordinator {
    const running = new Map<string, HeldLock>();
    return {
      shouldRun: async (key, ttlMs) => {
        const name = `${cron}${nameOf(key, cronKey)}`;
        if (typeof ttlMs !== 'number' || !(ttlMs >= 0)) {
          return refuse('run', 'ttlMs must be 0 or more ms', ttlMs);
        }
        const lock = await this.#take(name);
        if (!lock?.held) return false;
        running.set(key, lock);
        lock.beginWork();
        // A closing peer waits for `onComplete`.
        const onOver = (): unknown => this.#isClosed || running.delete(key);
        new Win(this.#host, lock, onOver).keepFor(ttlMs);
        return true;
      },
      onComplete: (key) => {
        const lock = running.get(key);
        running.delete(key);
        lock?.endWork();
        lock?.remember();
      },
    };
  }

  #perFire<T>(
    name: string,
    work: (lock: Lock) => T,
    options: Pick<SingletonOptions, 'remember'>,
  ): SingletonFire<T> {
    const known = ['per', 'remember'];
    const { remember = this.#host.mesh.options.leaseMs } = recordOf(options, { act, known });
    if (typeof remember !== 'number' || !(remember >= 0)) {
      return refuse(act, 'remember must be 0 or more milliseconds', remember);
    }
    nameOf(name, firedName);
    const runUntimed = this.#untimed(name, (win) => win.run(work, remember));
    return (fire) =>
      unawaited(async (): Promise<Awaited<T> | undefined> => {
        const at = timeOf(fire);
        if (at === null) return runUntimed();
        const win = await this.#win(nameOf(`${name}@${at}`, withFire));
        return win?.run(work, remember);
      });
  }

  /**
   * Runs fires that have no time. The instance that won the last fire also wins the next one, while
   * it remembers the last one. To the other instances, the two fires are one.
   */
  #untimed<T>(name: string, run: (win: Win) => Promise<T>): () => Promise<T | undefined> {
    let last: Win | null = null;
    let winning: Promise<Win | null> | null = null;
    return async () => {
      // A peer that drains still remembers the last fire, and must refuse new ones.
      if (this.#isClosed) last = null;
      // No `await` between this check and the run: the lock could be released in between.
      while (!last?.isHeld) {
        winning ??= this.#win(name).finally(() => {
          winning = null;
        });
        last = await winning;
        if (last === null) return undefined;
      }
      return run(last);
    };
  }

  #always(name: string, work: LeaderWork<unknown>, options: object): RunningSingleton {
    const given = Object.entries(options).filter(([, value]) => value !== undefined);
    const unknown = given.map(([option]) => option).find((option) => option !== 'per');
    if (unknown !== undefined) refuse(act, "per: 'always' allows no other option", unknown);
    const claim = acquireRequestOf(nameOf(name, { ...lockName, act }), { linger: 0 }, false);
    const standing = new StandingSingleton(this.#host, claim, work);
    this.#standing.add(standing);
    void standing.ended.then(() => this.#standing.delete(standing));
    return standing;
  }

  /** `null` if another instance has won the fire. */
  async #win(name: string): Promise<Win | null> {
    const lock = await this.#take(name);
    return lock === null ? null : new Win(this.#host, lock);
  }

  #take(name: string): Promise<HeldLock | null> {
    // A cached lock would be granted to this peer again.
    return this.#host.manager.tryAcquire(name, { linger: 0 });
  }
}

/** A fire that this instance has won: its lock is held while work runs, and then remembered. */
class Win {
  readonly #host: CampaignHost;
  readonly #lock: HeldLock;
  readonly #onOver: () => void;
  readonly #alarm: Alarm;
  #running = 0;
  /** Until when the fire is remembered, by the monotonic clock. */
  #until = 0;

  constructor(host: CampaignHost, lock: HeldLock, onOver: () => void = () => {}) {
    this.#host = host;
    this.#lock = lock;
    this.#onOver = onOver;
    this.#alarm = new Alarm(host.runtime, () => this.#keep());
    lock.whenEnded(() => {
      this.#alarm.cancel();
      onOver();
    });
  }

  get isHeld(): boolean {
    return this.#lock.held;
  }

  keepFor(ms: number): void {
    this.#until = this.#host.runtime.monotonic() + ms;
    this.#keep();
  }

  async run<T>(work: (lock: Lock) => T, rememberMs: number): Promise<Awaited<T>> {
    this.#running += 1;
    this.#lock.reuse();
    this.#until = this.#host.runtime.monotonic() + rememberMs;
    try {
      return await this.#host.manager.scope.run(this.#lock, work);
    } finally {
      this.#running -= 1;
      if (this.#running === 0) {
        this.#keep();
        this.#lock.remember();
      }
    }
  }

  #keep(): void {
    if (this.#running > 0 || !this.#lock.held) return;
    if (this.#host.runtime.monotonic() < this.#until) return this.#alarm.set(this.#until);
    this.#onOver();
    void this.#lock.release();
  }
}

const act = 'make a singleton';

/** Room in a lock's name for `@` and the time of a fire. */
const fireBytesMax = 32;

const firedName: NameKind = Object.freeze({
  ...lockName,
  act,
  bytesMax: nameBytesMax - fireBytesMax,
});

const withFire: NameKind = Object.freeze({ ...lockName, act: 'run', what: 'name and fire' });

const cron = 'cron:';

const cronKey: NameKind = Object.freeze({
  act: 'run',
  what: 'key',
  bytesMax: nameBytesMax - cron.length,
});

/** The due time of a fire, for the name of its lock; `null` if the fire has no time. */
function timeOf(fire: Fire | undefined): number | string | null {
  if (fire === undefined || isUntimed(fire)) return null;
  const at: unknown = isRecord(fire) && 'date' in fire ? fire.date : fire;
  if (typeof at === 'string') return at;
  const ms = isDateLike(at) ? at.getTime() : at;
  if (typeof ms === 'number' && Number.isFinite(ms)) return ms;
  const expected = 'a date, a time in milliseconds, a text, or an object with a date';
  return refuse('run', `the fire must be ${expected}`, fire);
}

function isUntimed(fire: Fire): fire is UntimedFire {
  return typeof fire === 'function' || (isRecord(fire) && 'currentRun' in fire);
}

function isDateLike(value: unknown): value is DateLike {
  return isRecord(value) && typeof value.getTime === 'function';
}

/** Whether `per` is `always`. @throws `TypeError` for an invalid `work` or `per` */
function isStanding(work: unknown, options: unknown): work is LeaderWork<unknown> {
  if (typeof work !== 'function') refuse(act, 'the work must be a function', work);
  const per = isRecord(options) ? options.per : options;
  if (per !== 'fire' && per !== 'always') refuse(act, "per must be 'fire' or 'always'", per);
  return per === 'always';
}
