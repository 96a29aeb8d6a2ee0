/**
 * The simulator's network, driven by a unit test: nothing arrives until the test delivers it. The
 * kernel's time only orders the messages, and does not affect the peers' clocks.
 */

import type { Transport } from '../../src/peer/runtime/transport.ts';
import { Effects } from '../../src/sim/world/effects.ts';
import { Kernel } from '../../src/sim/world/kernel.ts';
import type { Latency } from '../../src/sim/world/latency.ts';
import type { Link } from '../../src/sim/world/link.ts';
import { Network } from '../../src/sim/world/network.ts';
import type { Actor } from '../../src/sim/world/schedule.ts';
import { type Dials, dialsOf } from './dials.ts';

/** A message from one machine to another. */
interface Sent {
  readonly from: string;
  readonly to: string;
  readonly bytes: Uint8Array;
}

/** Where the peer on this machine listens. */
export function urlOf(machine: string): string {
  return `ws://${machine}:7400`;
}

export class ManualNetwork extends Network {
  /** Sees every message, and may return other bytes to send instead. */
  onSend: (sent: Sent) => Uint8Array | undefined = () => {};
  readonly dials: Dials = dialsOf(this);
  readonly #kernel: Kernel;
  readonly #processes = new Map<string, Actor>();

  /** With a seed, messages of different connections arrive in random order. */
  constructor(seed?: number) {
    const kernel = new Kernel();
    const latency: Latency = { kind: 'uniform', leastUs: 0, mostUs: seed === undefined ? 0 : 100 };
    super({ kernel, effects: new Effects(), seed: seed ?? 1, latency });
    this.#kernel = kernel;
    // A receiver must not keep the bytes of a message: they are overwritten after its turn.
    kernel.onTask = ({ detail }) => {
      if (detail instanceof Uint8Array) kernel.afterTurn = () => detail.fill(0xc1);
    };
  }

  override link(from: string, to: string): Link {
    const link = super.link(from, to);
    link.tap ??= (bytes) => new Uint8Array(this.onSend({ from, to, bytes }) ?? bytes);
    return link;
  }

  /** The transport of a new process on `machine`. */
  join(machine: string): Transport {
    const enter = (body: () => void) => body();
    const actor = { name: machine, isAlive: true, admits: () => true, enter, ran() {} };
    this.#processes.set(machine, actor);
    return this.transport(actor, urlOf(machine));
  }

  /** Ends the latest process on `machine`. Its connections are reset. */
  crash(machine: string): void {
    const actor = this.#processes.get(machine);
    if (actor !== undefined) this.died(actor, 'reset');
  }

  /** Breaks the connections between `one` and the others, and refuses new ones. */
  cut(one: string, ...others: string[]): void {
    for (const link of this.#linksOf(one, others)) link.refuse();
    for (const other of others) this.reset(one, other, [0, 0]);
  }

  /** Holds back all messages and dials between `one` and the others. No connection closes. */
  silence(one: string, ...others: string[]): void {
    for (const link of this.#linksOf(one, others)) link.hold();
  }

  /** Undoes `cut` and `silence`. */
  mend(one: string, ...others: string[]): void {
    for (const link of this.#linksOf(one, others)) {
      while (link.refusesDials) link.accept();
      while (link.isHeld) link.release();
    }
  }

  /** Delivers all that is under way, or its first `count` events. False if there were none. */
  async deliver(count: number = Number.POSITIVE_INFINITY): Promise<boolean> {
    const before = this.#kernel.taskCount;
    const delivered = (): number => this.#kernel.taskCount - before;
    await this.#kernel.run(() => delivered() >= count, Number.POSITIVE_INFINITY);
    return delivered() > 0;
  }

  #linksOf(one: string, others: readonly string[]): Link[] {
    return others.flatMap((other) => [this.link(one, other), this.link(other, one)]);
  }
}
