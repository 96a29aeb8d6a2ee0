/** The world of one run: hosts, network, true time and observers. */

import type { CoreEnd, CoreStart, WatchedCore, WatchedStep } from '../../peer/runtime/runtime.ts';
import { Asks } from './asks.ts';
import { Effects } from './effects.ts';
import { Host, type HostSetup } from './host.ts';
import { Kernel } from './kernel.ts';
import type { Latency } from './latency.ts';
import { Network } from './network.ts';

/** Receives each step of each core, before its outputs take effect. */
export interface WorldListener {
  onStep(seen: SeenStep): void;
  /** A turn has ended. */
  onTurn?(): void;
  onStart?(host: Host, core: WatchedCore, start: CoreStart): void;
  onEnd?(host: Host, core: WatchedCore, end: CoreEnd): void;
  /** A process was killed. */
  onKilled?(host: Host): void;
  /** A fault begins. Returns a function that is called at its end. */
  onFault?(fault: SeenFault): () => void;
  /** All faults of these hosts, and of the links between them, have ended. */
  onHealed?(hosts: readonly Host[]): void;
}

/** A fault, as listeners receive it. */
export interface SeenFault {
  /** A description of the fault. */
  readonly what: string;
  /** The affected hosts. */
  readonly hosts: readonly Host[];
  /** Whether the fault has a duration. */
  readonly lasts: boolean;
}

/** One step of one core. */
export interface SeenStep {
  readonly host: Host;
  readonly core: WatchedCore;
  readonly step: WatchedStep;
}

interface WorldSetup {
  readonly seed: number;
  readonly latency: Latency;
}

export class World {
  readonly seed: number;
  readonly kernel: Kernel = new Kernel();
  readonly effects: Effects = new Effects();
  readonly asks: Asks = new Asks();
  readonly network: Network;
  /** By the names of their machines, in the order added. */
  readonly hosts: Map<string, Host> = new Map();
  /** Peers that closed by themselves. */
  readonly failures: { readonly host: Host; readonly error: unknown }[] = [];
  /** What the cores have received. A keep-alive is a frame without messages. */
  readonly delivered: { keepAlives: number; messages: number } = { keepAlives: 0, messages: 0 };
  readonly #observers: WorldListener[] = [];
  readonly #atTurn: (() => void)[] = [];

  constructor({ seed, latency }: WorldSetup) {
    this.seed = seed;
    const { kernel, effects } = this;
    this.network = new Network({ kernel, effects, seed, latency });
    kernel.afterTurn = () => {
      for (const onTurn of this.#atTurn) onTurn();
    };
  }

  get nowMs(): number {
    return this.kernel.nowUs / 1_000;
  }

  watch(observer: WorldListener): void {
    this.#observers.push(observer);
    if (observer.onTurn !== undefined) this.#atTurn.push(() => observer.onTurn?.());
  }

  add(setup: HostSetup): Host {
    const host = new Host(this, setup);
    this.hosts.set(setup.name, host);
    return host;
  }

  onFailure(host: Host, error: unknown): void {
    this.failures.push({ host, error });
  }

  onStart(host: Host, core: WatchedCore, start: CoreStart): void {
    for (const observer of this.#observers) observer.onStart?.(host, core, start);
  }

  onEnd(host: Host, core: WatchedCore, end: CoreEnd): void {
    for (const observer of this.#observers) observer.onEnd?.(host, core, end);
  }

  onAsk(name: string, isRefused: boolean): Promise<never> | undefined {
    return this.asks.note({ name, isRefused }, this.kernel.taskCount);
  }

  onKilled(host: Host): void {
    for (const observer of this.#observers) observer.onKilled?.(host);
  }

  /** Reports a fault to the observers. @returns a function that reports its end */
  onFault(fault: () => SeenFault): () => void {
    const ends = this.#observers.flatMap((observer) => observer.onFault?.(fault()) ?? []);
    return () => {
      for (const end of ends) end();
    };
  }

  onHealed(hosts: readonly Host[]): void {
    for (const observer of this.#observers) observer.onHealed?.(hosts);
  }

  onStep(host: Host, core: WatchedCore, step: WatchedStep): void {
    const { input, outputs } = step;
    if (input.type === 'frame') {
      const { length } = input.frame.messages;
      this.delivered.messages += length;
      if (length === 0) this.delivered.keepAlives += 1;
    } else if (input.type === 'link-up' || input.type === 'link-down') {
      this.kernel.noteMicrotasks();
    }
    for (const output of outputs) {
      // Any other output may settle a promise of the application, or begin a write.
      if (output.type !== 'frame') this.kernel.noteMicrotasks();
    }
    const seen = { host, core, step };
    for (const observer of this.#observers) observer.onStep(seen);
  }
}
