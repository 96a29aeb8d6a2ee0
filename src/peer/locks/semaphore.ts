/**
 * A lock with several holders. Each permit is a lock of its own, and a caller acquires any one of
 * them. (Voters cannot just count permits: if each of three voters votes for two claims, three
 * claims can have a majority.)
 */

import { nameBytesMax } from '../../protocol/model/resources.ts';
import type { AcquireAnyOptions, Lock, TryAcquireOptions } from '../api/lock.ts';
import type { Permit, PermitOptions, Semaphore, TryPermitOptions } from '../api/semaphore.ts';
import { unawaited } from '../events/unawaited.ts';
import { callbackOf, type NameKind, nameOf, refuse } from '../options/call-checks.ts';
import { describeValue, isRecord } from '../options/option-checks.ts';
import { alternativesMax, anyRequestOf } from './lock-request.ts';
import type { PermitLines } from './permit-lines.ts';

/** The part of a peer that grants one of several locks. */
interface Granter<Granted extends Lock> {
  acquireAny(
    names: readonly string[],
    options: AcquireAnyOptions | undefined,
    hasWaited?: boolean,
  ): Promise<Granted>;
  tryAcquireAny(
    names: readonly string[],
    options: TryAcquireOptions | undefined,
  ): Promise<Granted | null>;
}

interface SemaphoreSetup<Granted extends Lock> {
  readonly name: string;
  readonly permits: number;
  readonly lines: PermitLines | null;
  /** Runs `callback` until the lock is lost, and then releases the lock. */
  hold<T>(lock: Granted, callback: () => T): Promise<Awaited<T>>;
}

/** The limit leaves room for the number of a permit after the name. */
const semaphoreName: NameKind = Object.freeze({
  act: 'make a semaphore',
  what: 'its name',
  bytesMax: nameBytesMax - `#${alternativesMax - 1}`.length,
});

/** Advice for too many permits. Each call asks all voters for each permit, which is costly. */
const severalSemaphores =
  'Make several semaphores with fewer permits, and choose one of them for each job';

export class MeshSemaphore<Granted extends Lock> implements Semaphore {
  readonly name: string;
  readonly permits: number;
  readonly #granter: Granter<Granted>;
  readonly #hold: SemaphoreSetup<Granted>['hold'];
  /** `null` if all calls ask the voters at once. */
  readonly #lines: PermitLines | null;
  readonly #names: readonly string[];

  /** @throws `TypeError` for an invalid name or number */
  constructor(granter: Granter<Granted>, setup: SemaphoreSetup<Granted>) {
    const { name, permits, lines, hold } = setup;
    this.name = nameOf(name, semaphoreName);
    if (!Number.isInteger(permits) || permits < 1 || permits > alternativesMax) {
      const range = `permits must be a whole number from 1 to ${alternativesMax}`;
      const instead = permits > alternativesMax ? `. ${severalSemaphores}` : '';
      const received = `${describeValue(permits)}${instead}`;
      throw new TypeError(`Cannot ${semaphoreName.act}: ${range}, received ${received}`);
    }
    this.permits = permits;
    this.#granter = granter;
    this.#hold = hold;
    this.#lines = lines;
    this.#names = Array.from({ length: permits }, (_, slot) => `${name}#${slot}`);
  }

  async acquire(options?: PermitOptions): Promise<Permit> {
    // Invalid options are refused now, not when it is this call's turn.
    checkOptions(options, this.#names);
    return this.#permitOf(await this.#wait(options));
  }

  request<T>(first: unknown, second?: unknown): Promise<Awaited<T>> {
    return unawaited(async (): Promise<Awaited<T>> => {
      const { options, callback } = callbackOf<Permit, T>(first, second);
      checkOptions(options, this.#names);
      const lock = await this.#wait(options);
      return await this.#hold(lock, () => {
        options?.signal?.throwIfAborted();
        return callback(this.#permitOf(lock));
      });
    });
  }

  async tryAcquire(options?: TryPermitOptions): Promise<Permit | null> {
    refuseMode(options);
    const lock = await this.#granter.tryAcquireAny(this.#names, options);
    return lock === null ? null : this.#permitOf(lock);
  }

  async #wait(options: PermitOptions | undefined): Promise<Granted> {
    if (this.#lines === null) return await this.#granter.acquireAny(this.#names, options);
    const ask = (own: PermitOptions | undefined, hasWaited: boolean): Promise<Granted> => {
      return this.#granter.acquireAny(this.#names, own, hasWaited);
    };
    return await this.#lines.wait(this.name, options, ask);
  }

  #permitOf(lock: Lock): Permit {
    return Object.assign(lock, { slot: this.#names.indexOf(lock.name) });
  }
}

/** @throws `TypeError` */
function checkOptions(
  options: unknown,
  names: readonly string[],
): asserts options is PermitOptions | undefined {
  refuseMode(options);
  anyRequestOf(names, options);
}

/** A shared permit would not limit the number of holders. */
function refuseMode(options: unknown): void {
  if (!isRecord(options) || options.mode === undefined) return;
  refuse('acquire', 'a permit is always exclusive, so remove mode', options.mode);
}
