/** Injects each scheduled fault when its time comes, or when its protocol event occurs. */

import type { Host } from '../world/host.ts';
import type { Kernel } from '../world/kernel.ts';
import type { Network } from '../world/network.ts';
import type { PointEvent, Points } from '../world/point.ts';
import type { Fault, FaultStep, When } from './fault.ts';
import type { Faults } from './faults.ts';
import { isRequestStep, RequestTriggers } from './request-triggers.ts';

interface FaultStepsSetup {
  readonly kernel: Kernel;
  readonly hosts: readonly Host[];
  readonly faults: Faults;
  readonly network: Network;
  readonly points: Points;
  /** Maps a step to the hosts that currently exist, or returns `null` to skip it. */
  place(step: FaultStep): FaultStep | null;
}

export class FaultSteps {
  /** Filter that is called when a fault is due. The fault is skipped if it returns `false`. */
  admits: (fault: Fault) => boolean = () => true;
  /** The steps that have begun, each mapped to a version that names the hosts it affected. */
  readonly placed: Map<FaultStep, FaultStep> = new Map();
  /** When the `resets` option last broke a connection, by host index. */
  readonly resetAtUs: Map<number, number> = new Map();
  readonly #setup: FaultStepsSetup;
  #requestTriggers: RequestTriggers | undefined;
  #isOver = false;
  #impairedUntilUs = 0;

  constructor(setup: FaultStepsSetup) {
    this.#setup = setup;
  }

  /** Schedules the faults. Their times are relative to this call. */
  arm(steps: readonly FaultStep[]): void {
    for (const [index, step] of steps.entries()) this.#armOne(step, index);
  }

  /** Prevents further faults from starting. Active faults continue. */
  stop(): void {
    this.#isOver = true;
  }

  #armOne(step: FaultStep, index: number): void {
    const { when, act } = step;
    const { kernel, place, points } = this.#setup;
    const run = (placed: FaultStep | null): void => {
      if (this.#isOver || placed === null || !this.admits(placed.act)) return;
      this.placed.set(step, placed);
      kernel.hash.word(index);
      if (act.do === 'pause' || act.do === 'crash') {
        this.#impairedUntilUs = Math.max(this.#impairedUntilUs, kernel.nowUs + act.forMs * 1_000);
      }
      if ('isRequest' in placed.act) this.resetAtUs.set(placed.act.host, kernel.nowUs);
      this.#requestTriggers?.onFault(act);
      this.#setup.faults.apply(placed.act);
    };
    if (isRequestStep(step)) {
      this.#requestTriggers ??= new RequestTriggers(this.#setup);
      this.#requestTriggers.arm(step, run);
      return;
    }
    if ('atMs' in when) {
      const task = { kind: 'fault', actor: null, detail: act.do } as const;
      kernel.after(when.atMs * 1_000, { ...task, run: () => run(place(step)) });
      return;
    }
    if (when.point === 'request made') points.defersRequests = true;
    let left = when.nth;
    points.listen((event) => {
      if (this.#isOver) return true;
      if (event.point !== when.point || !this.#isAt(place(step)?.when, event)) return false;
      if (when.point.startsWith('request') && this.#hasImpairedHost) return false;
      left -= 1;
      if (left === 0) run(place(step));
      return left === 0;
    });
  }

  /**
   * A late request does harm only if the other nodes can take over meanwhile. Requests therefore do
   * not count while a scheduled pause or crash lasts.
   */
  get #hasImpairedHost(): boolean {
    return this.#setup.kernel.nowUs < this.#impairedUntilUs;
  }

  #isAt(when: When | undefined, { host }: PointEvent): boolean {
    if (when === undefined || 'atMs' in when) return false;
    return when.host === null || this.#setup.hosts[when.host] === host;
  }
}
