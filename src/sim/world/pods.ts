/**
 * Simulates a Kubernetes pod. Each status is a snapshot of the container when it started or
 * stopped. It reaches the API after a delay, but always after the pod's earlier statuses
 * (rule 13.19). Probes are not simulated.
 */

import type { SourceAnswer } from '../../peer/runtime/discovery-source.ts';
import { evaluatePods, type Pod, requestMsMax } from '../../protocol/discovery/pods.ts';
import type { Kernel } from './kernel.ts';
import { wallAtZeroMs } from './machine-clock.ts';

type Status = Pick<Pod, 'container' | 'startedAt'>;

export class SimPod {
  /** The pod as the API reports it, once the `podIP` is known. */
  shown: Pod;
  /** Returns the delay of the next status, in milliseconds. */
  drawLag: () => number;
  readonly #kernel: Kernel;
  /** The statuses in transit to the API, oldest first. */
  readonly #sent: { status: Status; sentUs: number; dueUs: number }[] = [];
  /** Start time of the latest container, by its node's wall clock. */
  #startedAt = -Infinity;
  #state: 'new' | 'runs' | 'ended' = 'new';

  constructor(kernel: Kernel, pod: Pick<Pod, 'addresses' | 'name'>, drawLag: () => number) {
    this.#kernel = kernel;
    this.shown = { ...pod, container: 'stopped' };
    this.drawLag = drawLag;
  }

  /** Starts a container, unless one is running. Its peer may start listening much later. */
  start(wall: number): void {
    if (this.#state === 'runs') return;
    this.#startedAt = wall;
    const startedAt = Math.floor(wall / 1_000) * 1_000;
    // Set the first status without a delay. It becomes visible together with the `podIP`, whose
    // delay `Discovery` simulates.
    if (this.#state === 'new') this.shown = { ...this.shown, container: 'running', startedAt };
    else this.#send({ container: 'restarted', startedAt });
    this.#state = 'runs';
  }

  /** Stops the container. `isReported` is false if the node has failed, including its kubelet. */
  stop(isReported: boolean): void {
    this.#state = 'ended';
    if (isReported) this.#send({ container: 'stopped', startedAt: undefined });
  }

  /** Marks the pod as Terminating. There is no lag, because the API server sets this itself. */
  terminate(graceMs: number): void {
    this.shown = { deletedAt: wallAtZeroMs + this.#kernel.nowUs / 1_000 + graceMs, ...this.shown };
  }

  /** Converts a pod list into the discovery response for the peer in this pod. */
  read(pods: readonly Pod[], wall: number): SourceAnswer {
    const pod = pods.find(({ name }) => name === this.shown.name);
    return { ...evaluatePods(pods, { pod, startedAt: this.#startedAt, wall }), pods };
  }

  #send(status: Status): void {
    const sentUs = this.#kernel.nowUs;
    const dueUs = Math.max(sentUs + this.drawLag() * 1_000, this.#sent.at(-1)?.dueUs ?? 0);
    this.#sent.push({ status, sentUs, dueUs });
    const detail = `discovery shows ${this.shown.name} as ${status.container}`;
    const run = (): void => this.#arrive();
    this.#kernel.after(dueUs - sentUs, { kind: 'operation', actor: null, detail, run });
  }

  #arrive(): void {
    const status = this.#sent.shift()?.status;
    // Drop a status that was superseded at least `requestMsMax` ago. No request lasts that long,
    // and a kubelet retries only its newest status.
    const outdatedUs = this.#kernel.nowUs - (this.#sent[0]?.sentUs ?? Infinity);
    if (outdatedUs < requestMsMax * 1_000) this.shown = { ...this.shown, ...status };
  }
}
