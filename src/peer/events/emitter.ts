/** Emits a peer's events, and queues them until the application can add listeners. */

import type { EventEmitter } from 'node:events';
import type { PeerEvents, PeerListener } from '../api/events.ts';
import { CheckedEmitter } from './checked-emitter.ts';
import type { Log } from './log.ts';

type Name = Exclude<keyof PeerEvents, 'error'>;

export const peerEvents: readonly Name[] = [
  'close',
  'configuration',
  'lost',
  'ready',
  'unready',
  'voter',
  'warning',
];

export class Emitter {
  readonly #peer: Pick<EventEmitter, 'emit'>;
  /** Internal listeners, kept separate so that `peer.removeAllListeners()` cannot remove them. */
  readonly #own: CheckedEmitter;
  /** The queued events; `null` after `open`. */
  #queued: (() => void)[] | null = [];

  constructor(peer: Pick<EventEmitter, 'emit'>, log: Log) {
    this.#peer = peer;
    this.#own = new CheckedEmitter(peerEvents, log);
  }

  add<N extends Name>(name: N, listener: PeerListener<N>): void {
    this.#own.on(name, listener as (...args: unknown[]) => void);
  }

  emit<N extends Name>(name: N, ...args: PeerEvents[N]): void {
    const emitNow = (): void => {
      this.#own.emit(name, ...args);
      this.#peer.emit(name, ...args);
    };
    if (this.#queued === null) emitNow();
    else this.#queued.push(emitNow);
  }

  /** Queues events while `action` runs, and emits them immediately afterward. */
  defer(action: () => void): void {
    if (this.#queued !== null) return action();
    this.#queued = [];
    try {
      action();
    } finally {
      this.open();
    }
  }

  /** Emits the queued events. Later events are emitted immediately. */
  open(): void {
    const queued = this.#queued ?? [];
    this.#queued = null;
    for (const emitNow of queued) emitNow();
  }
}
