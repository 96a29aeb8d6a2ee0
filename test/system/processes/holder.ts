/**
 * Records the lifetime of one granted lock.
 *
 * Each operation is recorded as a single instant at which the lock was certainly held. An instant
 * allows `checkHistory` fewer orderings than the call's whole duration would, so the check is
 * stricter and its search is short.
 */

import assert from 'node:assert/strict';
import type { Peer } from '../../../src/peer/api/peer.ts';
import type { HistoryName } from '../../../src/sim/index.ts';
import type { Stream } from '../../../src/sim/world/random.ts';
import type { Hold } from '../../support/hold.ts';
import { now, type Parent, type Setup } from './messages.ts';

/** What all callers of one peer work with. */
export interface Context {
  readonly peer: Peer;
  readonly parent: Parent;
  readonly random: Stream;
  readonly setup: Setup;
}

let lastHold = 0;

export class Holder {
  readonly lock: Hold;
  readonly #context: Context;
  readonly #names: readonly HistoryName[];
  readonly #hold = `${process.pid}.${++lastHold}`;

  constructor(context: Context, lock: Hold, names: readonly HistoryName[]) {
    this.lock = lock;
    this.#context = context;
    this.#names = names;
    this.record('acquire');
  }

  /** Records the operation if the lock is held. @returns whether it is held */
  record(op: 'acquire' | 'look' | 'downgrade' | 'release'): boolean {
    // The clock is read first, because the process may pause between the two lines.
    const at = now();
    if (!this.lock.held) return false;
    const { parent, peer } = this.#context;
    const which = { client: peer.id, hold: this.#hold, names: this.#names };
    const token = op === 'acquire' ? { token: this.lock.token } : {};
    const result = op === 'look' ? 'held' : 'ok';
    const operation = { ...which, op, call: at, return: at, result, ...token } as const;
    parent.report({ type: 'operation', operation });
    return true;
  }

  /** Writes to the fenced table, also if the lock is lost. @returns whether the table accepted */
  async write(): Promise<boolean> {
    for (const { name, mode } of this.#names) {
      if (mode === 'shared' || (await this.#context.parent.write(name, this.lock.token))) continue;
      assert(!this.lock.held, `The fenced table has a greater token than the holder of "${name}"`);
      return false;
    }
    return true;
  }

  async release(): Promise<void> {
    this.record('release');
    await this.lock.release?.();
  }
}
