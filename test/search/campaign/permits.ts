/**
 * The callers of one semaphore, and checks of its guarantees, which see only the permits.
 *
 * With up to 1,024 permits, no slot may have two holders. In stories without faults, no call may
 * starve, or wait for 16 round trips while a slot that it could use is free.
 */

import type { Peer, Permit } from '../../../src/peer/index.ts';
import type { SimProcess } from '../../../src/sim/index.ts';
import type { Wish } from './calls.ts';
import { isAlive, type Terms } from './job-terms.ts';

export const permitGoals = [
  'a call waited while more than 32 permits were held',
  'a call got a permit while one with fewer permits waited',
  'a permit was lost while calls waited',
  'a try found the last of more than 32 permits',
] as const;

export type PermitGoal = (typeof permitGoals)[number];

export interface PermitCall extends Omit<Wish, 'names'>, Omit<SimProcess, 'signal'> {
  readonly signal: AbortSignal | undefined;
}

/** The waiting calls of one peer with one number of permits. */
interface Line {
  readonly peer: Peer;
  readonly permits: number;
  /** When each call was made, the oldest first. */
  readonly calls: Map<PermitCall, number>;
  /** When the oldest call became the oldest, and how often each slot went to others since. */
  head: { readonly sinceMs: number; readonly passed: Map<number, number> };
}

export class Permits {
  /** How long a call may need to find a free permit. It has no bound in a mesh with faults. */
  findMsMax: number = Infinity;
  readonly #terms: Pick<Terms, 'check' | 'sim'>;
  readonly #holders = new Map<number, { readonly permit: Permit; readonly call: PermitCall }>();
  readonly #freedAtMs = new Map<number, number>();
  readonly #lines: Line[] = [];

  constructor(terms: Pick<Terms, 'check' | 'sim'>) {
    this.#terms = terms;
  }

  get heldCount(): number {
    return this.#holders.size;
  }

  /** Takes a permit, works for `holdMs` or until the permit is lost, and releases it. */
  async use(call: PermitCall): Promise<void> {
    const { linger, maxHold, peer, permits = 1, signal, timeout } = call;
    const [semaphore, options] = [peer.semaphore('pool', permits), { linger, maxHold, signal }];
    const permit = await (call.kind === 'try pool'
      ? semaphore.tryAcquire(options)
      : this.#wait(call, semaphore.acquire({ ...options, timeout })));
    if (permit === null) return;
    if (permit.held) this.#onGrant(permit, call);
    await call.sleep(call.holdMs, { signal: permit.signal }).catch(() => {});
    const isAwaited = this.#lines.some(({ calls }) => calls.size > 0);
    this.#reach('a permit was lost while calls waited', permit.signal.aborted && isAwaited);
    if (this.#holders.get(permit.slot)?.permit === permit) {
      this.#holders.delete(permit.slot);
      this.#freedAtMs.set(permit.slot, this.#terms.sim.now);
    }
    await permit.release();
  }

  /** Fails the run if a call has waited for long beside a free permit that it could use. */
  checkUnused(): void {
    const longAgoMs = this.#terms.sim.now - this.findMsMax;
    for (const { calls, peer, permits } of this.#lines) {
      const [askedAtMs = Infinity] = calls.values();
      for (let slot = 0; askedAtMs < longAgoMs && slot < permits; slot += 1) {
        if (this.#holders.has(slot) || (this.#freedAtMs.get(slot) ?? 0) >= longAgoMs) continue;
        const message = `${peer.id} has waited ${this.findMsMax} ms although slot ${slot} is free`;
        return this.#terms.check('unused', false, message);
      }
    }
  }

  async #wait(call: PermitCall, answer: Promise<Permit>): Promise<Permit> {
    const { sim } = this.#terms;
    const line = this.#lineOf(call);
    if (line.calls.size === 0) line.head = { sinceMs: sim.now, passed: new Map() };
    line.calls.set(call, sim.now);
    const isFull = line.permits > 32 && this.heldCount >= line.permits;
    this.#reach('a call waited while more than 32 permits were held', isFull);
    try {
      return await answer;
    } finally {
      const [oldest] = line.calls.keys();
      if (oldest === call) line.head = { sinceMs: sim.now, passed: new Map() };
      line.calls.delete(call);
    }
  }

  #lineOf({ peer, permits = 1 }: PermitCall): Line {
    const known = this.#lines.find((line) => line.peer === peer && line.permits === permits);
    const head = { sinceMs: 0, passed: new Map() };
    const line = known ?? { peer, permits, calls: new Map(), head };
    if (known === undefined) this.#lines.push(line);
    return line;
  }

  /** Each holder has a slot of its own below its number. So no more hold than there are permits. */
  #onGrant(permit: Permit, call: PermitCall): void {
    const { check, sim } = this.#terms;
    const [{ slot }, { id, permits = 1 }] = [permit, call];
    const what = `${id} gets the slot ${slot} of ${permits}`;
    check('permits', Number.isInteger(slot) && slot >= 0 && slot < permits, what);
    const before = this.#holders.get(slot);
    const isTaken = before !== undefined && isAlive(sim, before.call) && before.permit.held;
    check('permits', !isTaken, `${what}, which ${before?.call.id} holds`);
    this.#holders.set(slot, { permit, call });
    const isLast = call.kind === 'try pool' && permits > 32 && this.heldCount === permits;
    this.#reach('a try found the last of more than 32 permits', isLast);
    for (const { calls, head, peer, permits: own } of this.#lines) {
      if (calls.size === 0) continue;
      const isRaised = peer === call.peer && slot >= own;
      this.#reach('a call got a permit while one with fewer permits waited', isRaised);
      if (slot >= own || sim.now - head.sinceMs <= this.findMsMax) continue;
      const count = (head.passed.get(slot) ?? 0) + 1;
      head.passed.set(slot, count);
      // A line may lose one turn with a claim that has the options of another call.
      const isFair = count <= 2 * this.#lines.length;
      check('starvation', isFair, `${what}, as call ${count} past the oldest call of ${peer.id}`);
    }
  }

  #reach(goal: PermitGoal, isReached: boolean): void {
    if (isReached) this.#terms.sim.sometimes(goal);
  }
}
