/**
 * The semaphores that a peer uses. Calls with different numbers of permits have different pools, so
 * a call never waits in line behind a call that can use fewer slots.
 */

import { Table } from '../../protocol/collections/table.ts';
import { hashOfText } from '../../protocol/model/hash.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import type { CoreAsker } from './call.ts';
import type { SemaphoreShape } from './lock-request.ts';
import { PermitLine } from './permit-line.ts';
import { PermitTries } from './permit-tries.ts';
import { Slots } from './slots.ts';

export interface PermitPool {
  readonly semaphore: SemaphoreShape;
  readonly line: PermitLine;
  readonly tries: PermitTries;
}

/** A pool without claims still knows which slots were free last time. */
const idleMax = 100;

export class PermitPools {
  /** The pools that have claims. */
  readonly active: Table<string, PermitPool> = new Table();
  readonly #idle = new Table<string, PermitPool>();
  readonly #context: PeerContext;
  readonly #asker: CoreAsker;

  constructor(context: PeerContext, asker: CoreAsker) {
    this.#context = context;
    this.#asker = asker;
  }

  /** The caller must make a claim in the pool. */
  open(semaphore: SemaphoreShape): PermitPool {
    const key = `${semaphore.permits} ${semaphore.name}`;
    const pool = this.active.get(key) ?? this.#idle.delete(key) ?? this.#create(key, semaphore);
    this.active.set(key, pool);
    return pool;
  }

  #create(key: string, semaphore: SemaphoreShape): PermitPool {
    const { permits } = semaphore;
    const slots = new Slots(permits, this.#firstSlot(permits), () => {
      if (this.active.get(key) !== pool) return;
      this.active.delete(key);
      this.#idle.set(key, pool);
      this.#idle.keepNewest(idleMax);
    });
    const line = new PermitLine(this.#context, this.#asker, slots);
    const pool = { semaphore, line, tries: new PermitTries(this.#context, this.#asker, slots) };
    return pool;
  }

  /** The voters divide the slots evenly. A member begins at a hash of its id. */
  #firstSlot(permits: number): number {
    const { mesh, options } = this.#context;
    const place = mesh.voters.indexOf(options.id);
    if (place < 0) return (hashOfText(options.id) >>> 0) % permits;
    return Math.ceil((place * permits) / mesh.voters.length) % permits;
  }
}
