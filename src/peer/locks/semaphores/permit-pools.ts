/**
 * Keeps a pool of state for each semaphore that a peer uses. Calls with different permit counts use
 * different pools, so a call never queues behind a call that can use fewer slots.
 */

import { Table } from '../../../protocol/collections/table.ts';
import { hashOfText } from '../../../protocol/model/hash.ts';
import type { PeerContext } from '../../driver/peer-context.ts';
import type { CoreCallHandler } from '../call.ts';
import type { SemaphoreShape } from '../lock-request.ts';
import { PermitLine } from './permit-line.ts';
import { PermitTries } from './permit-tries.ts';
import { Slots } from './slots.ts';

export interface PermitPool {
  readonly semaphore: SemaphoreShape;
  readonly line: PermitLine;
  readonly tries: PermitTries;
}

/** Maximum number of idle pools to keep. An idle pool remembers which slots were last free. */
const idleMax = 100;

export class PermitPools {
  /** The pools that have claims. */
  readonly active: Table<string, PermitPool> = new Table();
  readonly #idle = new Table<string, PermitPool>();
  readonly #context: PeerContext;
  readonly #coreHandler: CoreCallHandler;

  constructor(context: PeerContext, coreHandler: CoreCallHandler) {
    this.#context = context;
    this.#coreHandler = coreHandler;
  }

  /** Returns the semaphore's pool and marks it as active. The caller must make a claim in it. */
  open(semaphore: SemaphoreShape): PermitPool {
    const key = `${semaphore.permits} ${semaphore.name}`;
    const pool = this.active.get(key) ?? this.#idle.delete(key) ?? this.#create(key, semaphore);
    this.active.set(key, pool);
    return pool;
  }

  /** Withdraws the claims that no call is waiting for. */
  withdrawKeptClaims(): void {
    for (const { line } of [...this.active.values()]) line.withdrawKeptClaims();
  }

  #create(key: string, semaphore: SemaphoreShape): PermitPool {
    const { permits } = semaphore;
    const slots = new Slots(permits, this.#firstSlot(permits), () => {
      if (this.active.get(key) !== pool) return;
      this.active.delete(key);
      this.#idle.set(key, pool);
      this.#idle.keepNewest(idleMax);
    });
    const line = new PermitLine(this.#context, this.#coreHandler, slots);
    const pool = {
      semaphore,
      line,
      tries: new PermitTries(this.#context, this.#coreHandler, slots),
    };
    return pool;
  }

  /** Returns the slot to try first. Voters are spaced evenly, and a member hashes its id. */
  #firstSlot(permits: number): number {
    const { mesh, options } = this.#context;
    const place = mesh.voters.indexOf(options.id);
    if (place < 0) return (hashOfText(options.id) >>> 0) % permits;
    return Math.ceil((place * permits) / mesh.voters.length) % permits;
  }
}
