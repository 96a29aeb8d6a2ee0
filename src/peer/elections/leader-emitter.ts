/**
 * The current leader of an election, and the event `change`. It is an emitter of Node, because the
 * types of `once` and `on` in node:events accept nothing less.
 */

import { EventEmitter } from 'node:events';
import type { Leader } from '../api/election.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import type { Log } from '../events/log.ts';
import { refuse } from '../options/call-checks.ts';
import { runHoldingNothing } from '../runtime/reentrancy.ts';

type Registration = Parameters<EventEmitter['on']>;

export class LeaderEmitter extends EventEmitter {
  readonly #log: Log;
  #current: Leader | null = null;
  /** The changes that the listeners have not received yet. */
  #changes: (Leader | null)[] = [];
  /** Changes wait while the program adds its first listeners, and while listeners run. */
  #isDeferring = true;

  constructor({ log, runtime }: PeerContext) {
    super();
    this.setMaxListeners(0);
    this.#log = log;
    runtime.endOfTurn(() => this.emitChanges());
  }

  get current(): Leader | null {
    return this.#current;
  }

  override on(...args: Registration): this {
    return super.on(...checked(args));
  }

  override once(...args: Registration): this {
    return super.once(...checked(args));
  }

  override addListener(...args: Registration): this {
    return super.addListener(...checked(args));
  }

  override prependListener(...args: Registration): this {
    return super.prependListener(...checked(args));
  }

  /** Unlike Node's, it ignores a listener that is not a function. */
  override off(...[event, listener]: Registration): this {
    return typeof listener === 'function' ? super.off(event, listener) : this;
  }

  protected changeLeader(leader: Leader | null): void {
    if (leader?.token === this.#current?.token) return;
    this.#current = leader;
    this.#changes.push(leader);
    if (!this.#isDeferring) this.emitChanges();
  }

  /** Emits nothing. */
  protected forgetLeader(): void {
    this.#current = null;
    this.#changes = [];
  }

  protected emitChanges(): void {
    this.#isDeferring = true;
    while (this.#changes.length > 0) {
      const leader = this.#changes.shift();
      for (const listener of this.rawListeners('change')) void this.#call(() => listener(leader));
    }
    this.#isDeferring = false;
  }

  /** A listener that throws or rejects disturbs neither the peer nor the other listeners. */
  async #call(listener: () => unknown): Promise<void> {
    try {
      await runHoldingNothing(listener);
    } catch (error) {
      this.#log.write('error', 'A listener for change failed', { err: error });
    }
  }
}

/** node:events also listens for `error`. @throws `TypeError` */
function checked([event, listener]: Registration): Registration {
  if (event !== 'change' && event !== 'error')
    refuse('listen', "the event must be 'change'", event);
  if (typeof listener !== 'function')
    refuse(`listen for ${String(event)}`, 'the listener must be a function', listener);
  return [event, listener];
}
