/** Runs lock commands in order, and compares each outcome with the reference model. */

import { LockLostError, LockTimeoutError, NoQuorumError } from '../../peer/api/errors.ts';
import type { Lock, LockMode } from '../../peer/api/lock.ts';
import type { Sim } from '../scenario/sim.ts';
import type { SimNode } from '../scenario/sim-node.ts';
import { type Attempt, type AttemptOutcome, LockModel } from './lock-model.ts';

/** A command in a {@link LockScript}. Nodes are identified by their index in `sim.nodes`. */
export type LockCommand =
  | {
      readonly do: 'acquire';
      readonly node: number;
      readonly name: string;
      readonly mode: LockMode;
    }
  | {
      readonly do: 'acquire-any';
      readonly node: number;
      readonly names: readonly string[];
      readonly mode: LockMode;
    }
  | { readonly do: 'steal'; readonly node: number; readonly name: string }
  /** `which` is an index into the held locks, in grant order. It wraps around if too large. */
  | { readonly do: 'release' | 'downgrade'; readonly which: number }
  | { readonly do: 'crash' | 'restart' | 'isolate'; readonly node: number }
  | { readonly do: 'heal' }
  | { readonly do: 'wait'; readonly ms: number };

/** A lock that was acquired on one of several names. */
export interface One<Held> {
  readonly name: string;
  readonly held: Held;
}

/** The lock implementation under test: either the peers themselves or a wrapper around them. */
export interface LockSubject<Held> {
  /** Returns whether the lock is still held, from its holder's point of view. */
  isHeld(held: Held): boolean;
  /** Releases the lock. */
  release(held: Held): Promise<unknown>;
  /** Acquires a lock without waiting for the current holder. Returns `null` if the lock is busy. */
  tryAcquire(node: SimNode, name: string, mode: LockMode): Promise<Held | null>;
  /**
   * Acquires a lock on one of the given names, or returns `null` if all of them are busy. If you
   * omit this method, `acquire-any` commands do nothing.
   */
  tryAcquireAny?(
    node: SimNode,
    names: readonly string[],
    mode: LockMode,
  ): Promise<One<Held> | null>;
  /**
   * Downgrades an exclusive lock to a shared lock. If you omit this method, `downgrade` commands do
   * nothing.
   */
  downgrade?(held: Held): Promise<unknown>;
  /**
   * Steals a lock from its holder, in exclusive mode. Returns `null` if that takes longer than
   * `timeoutMs`. If you omit this method, `steal` commands do nothing.
   */
  steal?(node: SimNode, name: string, timeoutMs: number): Promise<Held | null>;
}

/** The default subject: the peers themselves. */
export const peerSubject: LockSubject<Lock> = {
  isHeld: ({ held }) => held,
  release: (lock) => lock.release(),
  tryAcquire: ({ peer }, name, mode) => peer.tryAcquire(name, { mode }),
  tryAcquireAny: async ({ peer }, names, mode) => {
    const held = await peer.tryAcquireAny(names.map((name) => ({ name, mode })));
    return held && { name: held.name, held };
  },
  downgrade: (lock) => lock.downgrade(),
  steal: async ({ peer }, name, timeout) => {
    try {
      return await peer.acquire(name, { steal: true, timeout });
    } catch (error) {
      if (error instanceof LockTimeoutError) return null;
      throw error;
    }
  },
};

/** Delay after each command, so that the other nodes can learn of its effects. */
const restMs = 1_000;

/** Steal timeout, in lease periods: enough for all leases to expire and all voters to recover. */
const stealTimeoutLeases = 4;

/** A held lock and the index of the node that holds it. */
interface HeldLock<Held> extends One<Held> {
  readonly node: number;
}

/** Runs commands against a lock implementation, and keeps the model up to date. */
export class Player<Held> {
  readonly #sim: Sim;
  readonly #subject: LockSubject<Held>;
  readonly #model: LockModel;
  readonly #stealMs: number;
  #held: HeldLock<Held>[] = [];

  constructor(sim: Sim, subject: LockSubject<Held>) {
    const nodeCount = sim.nodes.length;
    const { lease, quorum, replicas } = sim.mesh;
    this.#sim = sim;
    this.#subject = subject;
    this.#model = new LockModel({ nodeCount, quorum, replicas, leaseMs: lease });
    this.#stealMs = stealTimeoutLeases * lease;
  }

  async play(command: LockCommand, index: number): Promise<void> {
    const line = `Command ${index + 1}, ${JSON.stringify(command)}`;
    this.#sim.log(line);
    await this.#perform(command, line);
    await this.#sim.sleep(restMs);
    this.#checkHolders(line);
  }

  async #perform(command: LockCommand, line: string): Promise<void> {
    const nowMs = this.#sim.now;
    switch (command.do) {
      case 'acquire':
        return await this.#acquire(command, line);
      case 'acquire-any':
        return await this.#acquireAny(command, line);
      case 'steal':
        return await this.#steal(command, line);
      case 'release':
        return await this.#release(command.which);
      case 'downgrade':
        return await this.#downgrade(command.which);
      case 'crash':
        if (!this.#model.isUp(command.node)) return;
        this.#sim.node(command.node).crash();
        return this.#model.crash(command.node, nowMs);
      case 'restart':
        if (this.#model.isUp(command.node)) return;
        await this.#sim.node(command.node).restart();
        return this.#model.restart(command.node, nowMs);
      case 'isolate':
        this.#sim.partition([[command.node]]);
        return this.#model.isolate(command.node, nowMs);
      case 'heal':
        this.#sim.heal();
        return this.#model.heal(nowMs);
      case 'wait':
        return await this.#sim.sleep(command.ms);
    }
  }

  async #acquire(
    { node, name, mode }: LockCommand & { readonly do: 'acquire' },
    line: string,
  ): Promise<void> {
    const attempt = { node, name, isShared: mode === 'shared' };
    if (!this.#model.isUp(node) || this.#findHeld(node, name) !== undefined) return;
    const allowed = this.#model.allowed(attempt, this.#sim.now);
    const host = this.#sim.node(node);
    const held = await this.#try(() => this.#subject.tryAcquire(host, name, mode), allowed, line);
    if (held !== null) this.#grant(attempt, held);
  }

  async #acquireAny(
    { node, names, mode }: LockCommand & { readonly do: 'acquire-any' },
    line: string,
  ): Promise<void> {
    const isAlreadyHeld = names.some((name) => this.#findHeld(node, name) !== undefined);
    const tryAny = this.#subject.tryAcquireAny?.bind(this.#subject);
    if (!this.#model.isUp(node) || isAlreadyHeld || tryAny === undefined) return;
    const attempts = names.map((name) => ({ node, name, isShared: mode === 'shared' }));
    const allowed = this.#model.allowedOfAny(attempts, this.#sim.now);
    const host = this.#sim.node(node);
    const one = await this.#try(() => tryAny(host, names, mode), allowed.outcomes, line);
    if (one === null) return;
    const attempt = allowed.free.find(({ name }) => name === one.name);
    const free = JSON.stringify(allowed.free.map(({ name }) => name));
    if (attempt === undefined) {
      throw new Error(
        `${line}: expected one of the locks ${free} to be granted, ` +
          `but got ${JSON.stringify(one.name)}`,
      );
    }
    this.#grant(attempt, one.held);
  }

  async #steal(
    { node, name }: LockCommand & { readonly do: 'steal' },
    line: string,
  ): Promise<void> {
    const attempt = { node, name, isShared: false };
    if (!this.#model.isUp(node) || this.#findHeld(node, name) !== undefined) return;
    const steal = this.#subject.steal?.bind(this.#subject);
    if (steal === undefined) return;
    const allowed = this.#model.allowedToSteal(node, this.#sim.now);
    const host = this.#sim.node(node);
    const held = await this.#try(() => steal(host, name, this.#stealMs), allowed, line);
    if (held !== null) this.#grant(attempt, held);
    else this.#model.recordFailedSteal(attempt, this.#sim.now);
  }

  /** Makes a call, and returns its lock. Throws if the model does not allow the outcome. */
  async #try<Granted>(
    call: () => Promise<Granted | null>,
    allowed: ReadonlySet<AttemptOutcome>,
    line: string,
  ): Promise<Granted | null> {
    const [outcome, held] = await outcomeOf(call);
    if (allowed.has(outcome)) return held;
    const expected = [...allowed].map((each) => `"${each}"`).join(' or ');
    throw new Error(`${line}: expected the outcome to be ${expected}, but it was "${outcome}"`);
  }

  #grant(attempt: Attempt, held: Held): void {
    this.#model.grant(attempt, this.#sim.now);
    this.#held.push({ node: attempt.node, name: attempt.name, held });
  }

  async #downgrade(which: number): Promise<void> {
    const heldLock = this.#held[which % this.#held.length];
    if (heldLock === undefined || this.#subject.downgrade === undefined) return;
    try {
      await this.#subject.downgrade(heldLock.held);
      this.#model.downgrade(heldLock.node, heldLock.name, this.#sim.now);
    } catch (error) {
      // After this command, `#checkHolders` checks whether the model allows the loss.
      if (!(error instanceof LockLostError)) throw error;
    }
  }

  async #release(which: number): Promise<void> {
    const heldLock = this.#held[which % this.#held.length];
    if (heldLock === undefined) return;
    this.#drop(heldLock);
    await this.#subject.release(heldLock.held);
    this.#model.release(heldLock.node, heldLock.name, this.#sim.now);
  }

  /** Checks that each holder's view of its lock agrees with the model. */
  #checkHolders(line: string): void {
    const { now } = this.#sim;
    for (const heldLock of this.#held) {
      const { node, name, held } = heldLock;
      if (!this.#model.isUp(node)) {
        this.#drop(heldLock);
        continue;
      }
      const expected = this.#model.holds(node, name, now);
      const isHeld = this.#subject.isHeld(held);
      if (isHeld ? expected === 'no' : expected === 'yes') {
        const seen = isHeld ? 'holds' : 'does not hold';
        throw new Error(
          `${line}: node ${node} unexpectedly ${seen} the lock ${JSON.stringify(name)}`,
        );
      }
      if (isHeld) this.#model.confirm(node, name, now);
      else {
        this.#model.lose(node, name, now);
        this.#drop(heldLock);
      }
    }
  }

  #findHeld(node: number, name: string): HeldLock<Held> | undefined {
    return this.#held.find((each) => each.node === node && each.name === name);
  }

  #drop(heldLock: HeldLock<Held>): void {
    this.#held = this.#held.filter((each) => each !== heldLock);
  }
}

async function outcomeOf<Granted>(
  call: () => Promise<Granted | null>,
): Promise<readonly [AttemptOutcome, Granted | null]> {
  try {
    const held = await call();
    return held === null ? ['taken', null] : ['granted', held];
  } catch (error) {
    if (!(error instanceof NoQuorumError)) throw error;
    return ['failed', null];
  }
}
