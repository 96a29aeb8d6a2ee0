/**
 * Implements a semaphore as one lock per permit, of which a caller acquires any one. Voters cannot
 * simply count permits: if each of three voters votes for two claims, three claims can each get a
 * majority.
 */

import { nameBytesMax } from '../../../protocol/model/resources.ts';
import type { Permit, PermitOptions, Semaphore, TryPermitOptions } from '../../api/semaphore.ts';
import { isRecord } from '../../codec/shapes.ts';
import { unawaited } from '../../events/unawaited.ts';
import { callbackOf, nameOf, requireWork, throwInvalid } from '../../options/checks.ts';
import type { Calls } from '../calls.ts';
import type { HeldLock } from '../held-lock.ts';
import {
  type ClaimRequest,
  permitRequestOf,
  type SemaphoreShape,
  slotOf,
  tryPermitRequestOf,
} from '../lock-request.ts';

const act = 'create a semaphore';

/** Maximum number of permits. Under a backlog, voters keep a claim per permit and waiting peer. */
const permitsMax = 1_024;

export class MeshSemaphore implements Semaphore {
  readonly name: string;
  readonly permits: number;
  readonly #calls: Calls;
  readonly #shape: SemaphoreShape;

  /** @throws `TypeError` for an invalid name or number */
  constructor(calls: Calls, name: string, permits: number) {
    if (!Number.isInteger(permits) || permits < 1 || permits > permitsMax) {
      throwInvalid(
        act,
        `the number of permits must be an integer from 1 to ${permitsMax}`,
        permits,
      );
    }
    // Leave room for the slot number, which is appended to the name.
    const bytesMax = nameBytesMax - `#${Math.max(10, permits - 1)}`.length;
    this.name = nameOf(name, { act, what: 'the name', bytesMax });
    this.permits = permits;
    this.#calls = calls;
    this.#shape = { name, permits };
  }

  readonly acquire = async (options?: PermitOptions): Promise<Permit> => {
    return permitOf(await this.#calls.obtain(this.#claimOf(options)));
  };

  readonly request = <T>(first: unknown, second?: unknown): Promise<Awaited<T>> => {
    const { scope } = this.#calls;
    const callSite = scope.sampleCallSite();
    return unawaited(async (): Promise<Awaited<T>> => {
      const { options, callback } = permitCallOf<T>(first, second);
      const claim = this.#claimOf(options);
      const lock = await this.#calls.obtain(claim, false, true);
      return await scope.runAndRelease(lock, () => callback(permitOf(lock)), { claim, callSite });
    });
  };

  readonly tryAcquire = async (options?: TryPermitOptions): Promise<Permit | null> => {
    const lock = await this.#calls.obtain(tryPermitRequestOf(this.#shape, options), true);
    return lock === null ? null : permitOf(lock);
  };

  #claimOf(options: unknown): ClaimRequest {
    const request = permitRequestOf(this.#shape, options);
    const { holding } = (options ?? {}) as PermitOptions;
    return this.#calls.scope.withHolding(request, holding);
  }
}

/** Reads the arguments of `request`, whose options may come after or before the callback. */
export function permitCallOf<T>(
  first: unknown,
  second: unknown,
): ReturnType<typeof callbackOf<Permit, T>> {
  if (isRecord(second)) requireWork(first, 'acquire');
  const isCallbackFirst = typeof first === 'function' && typeof second !== 'function';
  return isCallbackFirst ? callbackOf(second, first) : callbackOf(first, second);
}

function permitOf(lock: HeldLock): Permit {
  const permit = lock as HeldLock & { slot: number };
  permit.slot = slotOf(lock.name);
  return permit;
}
