/**
 * The callback form: `locks.request` and `locks.query`, over the claims of a peer.
 */

import type { Lock } from '../api/lock.ts';
import type { Locks, LocksSnapshot, QueryOptions } from '../api/web-locks.ts';
import { unawaited } from '../events/unawaited.ts';
import { callbackOf } from '../options/call-checks.ts';
import { unlessAborted } from './acquisitions.ts';
import { type Holder, hold } from './callback-scope.ts';
import type { Calls } from './calls.ts';
import {
  type ClaimRequest,
  type WebLocksRequest,
  webLocksRequestOf,
  whyNotStolen,
} from './lock-request.ts';

/** What the callback form needs of its peer. */
export interface LocksHost {
  readonly holder: Holder;
  readonly calls: Pick<Calls, 'allowsStealing' | 'obtain'>;
  query(options: QueryOptions | undefined): Promise<LocksSnapshot>;
}

export class MeshLocks implements Locks {
  readonly #host: LocksHost;

  constructor(host: LocksHost) {
    this.#host = host;
  }

  request<T>(name: string, first: unknown, second?: unknown): Promise<Awaited<T>> {
    return unawaited(() => this.#request<T>(name, first, second));
  }

  async #request<T>(name: string, first: unknown, second: unknown): Promise<Awaited<T>> {
    const { options, callback } = callbackOf<Lock | null, T>(first, second);
    const asked = webLocksRequestOf(name, options);
    refuseUnsupported(name, asked);
    const { calls } = this.#host;
    const { claim, ifAvailable, raw, steal } = asked;
    const request = steal ? stealing(claim, calls.allowsStealing) : claim;
    const how = { holding: raw.holding, orNull: ifAvailable };
    const lock = unlessAborted(claim, await calls.obtain(request, how));
    return lock === null ? await callback(null) : await hold(this.#host.holder, lock, callback);
  }

  query(options?: QueryOptions): Promise<LocksSnapshot> {
    return this.#host.query(options);
  }
}

function stealing(request: ClaimRequest, allowSteal: boolean): ClaimRequest {
  const why = whyNotStolen(request, allowSteal);
  return why === null ? { ...request, patience: 'steal' } : refuse(why);
}

/** The combinations that the standard refuses. */
function refuseUnsupported(name: string, { ifAvailable, raw, steal }: WebLocksRequest): void {
  if (name.startsWith('-'))
    refuse(`a name must not begin with -, received ${JSON.stringify(name)}`);
  const { signal, timeout = 0 } = raw;
  if (signal !== undefined && ifAvailable) {
    refuse('ifAvailable does not wait, and so takes no signal');
  }
  if (timeout !== 0 && ifAvailable) {
    refuse(`ifAvailable does not wait, and so takes no timeout, received ${timeout}`);
  }
  if (signal !== undefined && steal)
    refuse('steal cannot be combined with signal. Remove one of them');
}

function refuse(why: string): never {
  throw new DOMException(`Cannot acquire: ${why}`, 'NotSupportedError');
}
