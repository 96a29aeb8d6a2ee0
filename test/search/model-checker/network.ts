/**
 * Models what is in flight between the peers, as one event queue per direction.
 *
 * When a connection breaks, two link events are added behind the frames in each queue: `link-down`,
 * and the `link-up` of the next connection. A peer's outgoing frames are dropped until it has
 * received both. A partition is therefore just a pending link event, and reconnecting needs no
 * separate action.
 */

import type { Input } from '../../support/protocol.ts';
import type { Cores } from './cores.ts';
import { Numbering } from './numbering.ts';
import type { State } from './state.ts';

interface Queue {
  readonly events: readonly number[];
  /** The index of the first link event, or -1. */
  readonly linkEventAt: number;
  /** The results of `push` so far, by event. */
  readonly pushed: Map<number, number>;
  /** The result of `shift`, once it is known. */
  shifted: number | null;
}

export class Network {
  readonly #cores: Cores;
  readonly #peers: number;
  readonly #queues = new Numbering<Queue>();
  /** The queue of each direction. Number 0 is the empty queue. */
  readonly #words: Int32Array;

  constructor(state: State, cores: Cores, peers: number) {
    this.#cores = cores;
    this.#peers = peers;
    this.#words = state.reserve(peers * (peers - 1)).fill(this.#numberOf([]));
  }

  get busyCount(): number {
    return this.#words.reduce((count, queue) => count + Math.sign(queue), 0);
  }

  isBusy(from: number, to: number): boolean {
    return this.#words[this.#wordOf(from, to)] !== 0;
  }

  linkEventAt(from: number, to: number): number {
    return this.#queueOf(from, to).linkEventAt;
  }

  /** What arrives next in a busy direction. */
  peek(from: number, to: number): Input | undefined {
    return this.#cores.eventAt(this.#queueOf(from, to).events[0]).input;
  }

  push(from: number, to: number, event: number): void {
    const { events, pushed } = this.#queueOf(from, to);
    let longer = pushed.get(event);
    if (longer === undefined) {
      longer = this.#numberOf([...events, event]);
      pushed.set(event, longer);
    }
    this.#words[this.#wordOf(from, to)] = longer;
  }

  /** Removes the first event of a busy direction, and returns it. */
  shift(from: number, to: number): number {
    const queue = this.#queueOf(from, to);
    queue.shifted ??= this.#numberOf(queue.events.slice(1));
    this.#words[this.#wordOf(from, to)] = queue.shifted;
    return queue.events[0] ?? -1;
  }

  clear(from: number, to: number): void {
    this.#words[this.#wordOf(from, to)] = 0;
  }

  #queueOf(from: number, to: number): Queue {
    return this.#queues.at(this.#words[this.#wordOf(from, to)]);
  }

  #wordOf(from: number, to: number): number {
    return from * (this.#peers - 1) + (to < from ? to : to - 1);
  }

  #numberOf(events: readonly number[]): number {
    return this.#queues.numberOf(events.join(), () => {
      const linkEventAt = events.findIndex(
        (event) => this.#cores.eventAt(event).input?.type !== 'frame',
      );
      return { events, linkEventAt, pushed: new Map(), shifted: null };
    });
  }
}
