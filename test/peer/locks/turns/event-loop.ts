/**
 * Runs a world in the phases of Node's event loop: timers, sockets, immediates. Unlike
 * `world.advance`, it serves timers and sockets between the turns of a long batch.
 */

import { setImmediate as runMicrotasks } from 'node:timers/promises';
import type { Runtime } from '../../../../src/peer/runtime/runtime.ts';
import type { World } from '../../../support/world.ts';

export class EventLoop {
  readonly #world: World;
  readonly #runtime: Runtime;

  constructor(world: World) {
    this.#world = world;
    this.#runtime = world.runtime('application');
  }

  setTimeout(ms: number, callback: () => void): void {
    this.#runtime.setTimer(ms, callback);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.setTimeout(ms, resolve));
  }

  /** Runs until `isDone` holds while the loop is idle, or for `msMax` at most. */
  async run(msMax: number, isDone: () => boolean = () => false): Promise<void> {
    const world = this.#world;
    const deadline = world.now + msMax;
    while (world.now < deadline) {
      if (await this.#turn()) continue;
      if (isDone()) return;
      const next = Math.min(deadline, ...[...world.timers].map(({ at }) => at));
      world.now = Math.max(world.now, next);
    }
  }

  /** Returns whether anything ran. */
  async #turn(): Promise<boolean> {
    const world = this.#world;
    let steps = 0;
    let isOver = false;
    this.#runtime.endOfTurn(() => {
      isOver = true;
    });
    for (; !isOver; steps++) await world.step();

    const due = [...world.timers].filter(({ at }) => at <= world.now);
    for (const timer of due.sort((one, other) => one.at - other.at)) {
      if (!world.timers.delete(timer)) continue;
      timer.callback();
      await runMicrotasks();
    }

    const hasDelivered = await world.network.deliver();
    await runMicrotasks();
    return steps > 1 || due.length > 0 || hasDelivered;
  }
}
