/**
 * Lists holders and waiters for `peer.query`, of this peer or of the whole mesh.
 */

import { aheadMs } from '../../protocol/model/clock.ts';
import { type LookNumber, lookNumber, wallMs } from '../../protocol/model/ids.ts';
import type { RoundInfo } from '../../protocol/model/message.ts';
import type { Looked } from '../../protocol/model/output.ts';
import type { LockInfo, LocksSnapshot, QueryOptions, QueryScope } from '../api/web-locks.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import { lockName, nameOf, optionsOf, throwInvalid } from '../options/checks.ts';
import { Waiters } from '../runtime/wait.ts';
import type { Call } from './call.ts';
import type { Calls } from './calls.ts';
import type { Grant } from './held-lock.ts';
import { NameIndex } from './name-index.ts';

/** A query that is waiting for the voters' replies. Later callers wait for the next query. */
interface PendingQuery {
  readonly name: string | null;
  readonly callers: Waiters<Looked>;
  readonly next: Waiters<Looked>;
}

export class Queries {
  readonly #context: PeerContext;
  readonly #calls: Calls;
  /** Pending queries by name (`null` for all names). One per name, because replies are large. */
  readonly #pending = new Map<string | null, PendingQuery>();
  readonly #pendingById = new Map<LookNumber, PendingQuery>();
  readonly #held: NameIndex<Grant>;
  readonly #waiting: NameIndex<Call>;
  #lastId = 0;

  constructor(context: PeerContext, calls: Calls) {
    this.#context = context;
    this.#calls = calls;
    this.#held = new NameIndex(calls.grants.held, (grant) => grant.resources);
    this.#waiting = new NameIndex(calls.waiting, (call, id) => call.resourcesOf(id));
  }

  async query(options: QueryOptions | undefined): Promise<LocksSnapshot> {
    const { name, scope = this.#context.options.queryScope } = queryOptionsOf(options);
    const { lifecycle } = this.#context;
    try {
      if (scope === 'local') return this.#local(name);
      if (lifecycle.state !== 'open') throw lifecycle.closedError('Cannot query');
      return this.#snapshotOf(await this.#enqueue(name), name);
    } finally {
      // A query may need no I/O, so a loop that polls must yield here (rule 6.11).
      const turn = this.#calls.turns.admit();
      if (turn !== null) await turn;
    }
  }

  onReply(reply: Looked): void {
    const pending = this.#pendingById.get(reply.look);
    if (pending === undefined) return;
    const { callers, name, next } = pending;
    this.#pendingById.delete(reply.look);
    this.#pending.delete(name);
    // Without a mesh, there are no voters to list in `unanswered`. The peer lists itself, because
    // an empty list would mean that the result is complete.
    const { mesh, options } = this.#context;
    const unanswered = mesh.bootstrapOrigin === 0 ? [options.id] : reply.unanswered;
    callers.resolve({ ...reply, unanswered });
    if (next.size > 0) this.#ask(name, next);
  }

  /** Resubmits the pending queries to the new core. */
  onRestarted(): void {
    for (const [id, { name }] of [...this.#pendingById]) {
      this.#context.core.driver.dispatch({ type: 'look', look: id, name });
    }
  }

  close(error: unknown): void {
    const all = [...this.#pending.values()];
    this.#pending.clear();
    this.#pendingById.clear();
    for (const { callers, next } of all) {
      callers.reject(error);
      next.reject(error);
    }
  }

  #enqueue(name: string | null): Promise<Looked> {
    const pending = this.#pending.get(name);
    const callers = pending?.next ?? new Waiters();
    const reply = callers.wait();
    if (pending === undefined) this.#ask(name, callers);
    return reply;
  }

  #ask(name: string | null, callers: Waiters<Looked>): void {
    this.#lastId += 1;
    const id = lookNumber(this.#lastId);
    const pending: PendingQuery = { name, callers, next: new Waiters() };
    this.#pending.set(name, pending);
    this.#pendingById.set(id, pending);
    this.#context.core.driver.dispatch({ type: 'look', look: id, name });
  }

  #local(onlyName: string | null): LocksSnapshot {
    const clientId = this.#context.options.id;
    const matches = ({ name }: { readonly name: string }): boolean => {
      return onlyName === null || name === onlyName;
    };
    return {
      held: [...this.#held.entries(onlyName)].flatMap(([, { resources, acquiredAt, token }]) =>
        resources.filter(matches).map((resource): LockInfo => {
          return { ...resource, clientId, since: acquiredAt, token };
        }),
      ),
      pending: [...this.#waiting.entries(onlyName)].flatMap(([id, call]) => {
        const resources = call.resourcesOf(id).filter(matches);
        const since = call.since ?? 0;
        return resources.map((resource): LockInfo => ({ ...resource, clientId, since }));
      }),
      unanswered: [],
      truncated: false,
    };
  }

  /**
   * Builds the mesh-wide snapshot. This peer's own claims come from its local tables, because the
   * voters' view may be out of date. The reply only determines their positions in the queue.
   */
  #snapshotOf({ sights, unanswered, isCut }: Looked, onlyName: string | null): LocksSnapshot {
    const wall = Math.floor(this.#context.runtime.wall());
    const own = this.#local(onlyName);
    const ownWaiting = Map.groupBy(own.pending, ({ name }) => name);
    const { held } = own;
    const pending: LockInfo[] = [];
    for (const round of sights) {
      const { heldForMs, peer: clientId, resources, token } = round;
      const since = sinceOf(round, wall);
      for (const resource of resources) {
        if (onlyName !== null && resource.name !== onlyName) continue;
        if (clientId !== this.#context.options.id) {
          if (heldForMs === null) pending.push({ ...resource, clientId, since });
          else held.push({ ...resource, clientId, since, token });
        } else if (heldForMs === null) {
          pending.push(...(ownWaiting.get(resource.name)?.splice(0, 1) ?? []));
        }
      }
    }
    pending.push(...[...ownWaiting.values()].flat());
    return { held, pending, unanswered: [...unanswered], truncated: isCut };
  }
}

/**
 * Returns when the round was granted or, if it is waiting, when it began. The latter comes from its
 * ticket, whose clock may be ahead of this host's, so it is capped at the current time.
 */
function sinceOf({ heldForMs, ticket }: RoundInfo, wall: number): number {
  return heldForMs === null ? Math.min(wall, aheadMs(ticket, wallMs(0))) : wall - heldForMs;
}

function queryOptionsOf(options: unknown): {
  readonly name: string | null;
  readonly scope: QueryScope | undefined;
} {
  const { name, scope } = optionsOf(options, operation, ['name', 'scope']);
  if (scope !== undefined && scope !== 'local' && scope !== 'mesh')
    return throwInvalid(operation, `the "scope" option must be 'local' or 'mesh'`, scope);
  return { name: name === undefined ? null : nameOf(name, { ...lockName, operation }), scope };
}

const operation = 'query';
