/**
 * Implements `peer.locks`, the Web Locks API (`request` and `query`), on top of a peer's claims.
 */

import type { Lock } from '../api/lock.ts';
import type { Locks, LocksSnapshot, QueryOptions } from '../api/web-locks.ts';
import { describeValue } from '../api/words.ts';
import { unawaited } from '../events/unawaited.ts';
import { callbackOf } from '../options/checks.ts';
import type { CurrentMesh } from '../options/current-mesh.ts';
import { bindMethods } from '../runtime/bind-methods.ts';
import type { CallSite } from './call-site.ts';
import { type Calls, unlessAborted } from './calls.ts';
import {
  type ClaimRequest,
  type WebLocksRequest,
  webLocksRequestOf,
  whyNotStolen,
} from './lock-request.ts';
import type { Queries } from './queries.ts';

export class WebLocks implements Locks {
  readonly #calls: Calls;
  readonly #queries: Queries;
  readonly #mesh: Pick<CurrentMesh, 'allowsSteal'>;

  constructor(calls: Calls, queries: Queries, mesh: Pick<CurrentMesh, 'allowsSteal'>) {
    this.#calls = calls;
    this.#queries = queries;
    this.#mesh = mesh;
    bindMethods(this, ['request', 'query']);
  }

  request<T>(name: string, first: unknown, second?: unknown): Promise<Awaited<T>> {
    const callSite = this.#calls.scope.sampleCallSite();
    return unawaited(() => this.#request<T>(name, [first, second], callSite));
  }

  async #request<T>(
    name: string,
    [first, second]: readonly unknown[],
    callSite: CallSite | null,
  ): Promise<Awaited<T>> {
    const { options, callback } = callbackOf<Lock | null, T>(first, second);
    const validated = webLocksRequestOf(name, options);
    refuseUnsupported(name, validated);
    const { scope } = this.#calls;
    const { claim, ifAvailable, raw, steal } = validated;
    const request = steal ? stealing(claim, this.#mesh.allowsSteal) : claim;
    const complete = scope.withHolding(request, raw.holding);
    const lock = unlessAborted(claim, await this.#calls.obtain(complete, ifAvailable));
    if (lock === null) return await callback(null);
    return await scope.runAndRelease(lock, callback, callSite);
  }

  query(options?: QueryOptions): Promise<LocksSnapshot> {
    return this.#queries.query(options);
  }
}

function stealing(request: ClaimRequest, allowSteal: boolean): ClaimRequest {
  const why = whyNotStolen(request, allowSteal);
  return why === null ? { ...request, patience: 'steal' } : refuse(why);
}

/** Rejects the names and option combinations that the Web Locks standard does not allow. */
function refuseUnsupported(name: string, { ifAvailable, raw, steal }: WebLocksRequest): void {
  if (name.startsWith('-'))
    refuse(`a name must not start with "-", received ${describeValue(name)}`);
  const { signal, timeout = 0 } = raw;
  if (signal !== undefined && ifAvailable) {
    refuse('the "signal" option cannot be combined with ifAvailable');
  }
  if (timeout !== 0 && ifAvailable) {
    refuse(`with ifAvailable, "timeout" must be 0 or omitted, received ${timeout}`);
  }
  if (signal !== undefined && steal)
    refuse('the "steal" and "signal" options cannot be combined. Remove one of them');
}

function refuse(why: string): never {
  throw new DOMException(`Cannot acquire: ${why}`, 'NotSupportedError');
}
