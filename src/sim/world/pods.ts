/**
 * The pods of a simulated Kubernetes. A status shows a container as it was at an event. It reaches
 * the API late, but after all earlier statuses of its pod (rule 13.19). No pod has a probe.
 */

import type { SourceAnswer } from '../../peer/runtime/discovery-source.ts';
import { judgePods, type Pod, requestMsMax } from '../../protocol/discovery/pods.ts';
import type { Kernel } from './kernel.ts';
import { wallAtZeroMs } from './machine-clock.ts';

type Status = Pick<Pod, 'container' | 'startedAt'>;

export class SimPod {
  /** What the API shows, once it has the `podIP`. */
  shown: Pod;
  /** How late the next status is, in milliseconds. */
  drawLag: () => number;
  readonly #kernel: Kernel;
  /** The statuses on their way, oldest first. */
  readonly #sent: { status: Status; sentUs: number; dueUs: number }[] = [];
  /** Of the latest container, by the wall clock of its node. */
  #startedAt = -Infinity;
  #state: 'new' | 'runs' | 'ended' = 'new';

  constructor(kernel: Kernel, pod: Pick<Pod, 'addresses' | 'name'>, drawLag: () => number) {
    this.#kernel = kernel;
    this.shown = { ...pod, container: 'stopped' };
    this.drawLag = drawLag;
  }

  /** Starts a container, unless one runs. Its peer may listen much later. */
  start(wall: number): void {
    if (this.#state === 'runs') return;
    this.#startedAt = wall;
    const startedAt = Math.floor(wall / 1_000) * 1_000;
    // The first status comes with the `podIP`, which has its own lag.
    if (this.#state === 'new') this.shown = { ...this.shown, container: 'running', startedAt };
    else this.#send({ container: 'restarted', startedAt });
    this.#state = 'runs';
  }

  /** @param isReported false if the node has failed, and its kubelet with it */
  stop(isReported: boolean): void {
    this.#state = 'ended';
    if (isReported) this.#send({ container: 'stopped', startedAt: undefined });
  }

  /** The API itself marks a pod as Terminating, so that has no lag. */
  terminate(graceMs: number): void {
    this.shown = { deletedAt: wallAtZeroMs + this.#kernel.nowUs / 1_000 + graceMs, ...this.shown };
  }

  /** What a list means to the peer in this pod. */
  read(pods: readonly Pod[], wall: number): SourceAnswer {
    const pod = pods.find(({ name }) => name === this.shown.name);
    return { ...judgePods(pods, { pod, startedAt: this.#startedAt, wall }), pods };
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
    // No request lasts that long, and a kubelet repeats only its newest status.
    const outdatedUs = this.#kernel.nowUs - (this.#sent[0]?.sentUs ?? Infinity);
    if (outdatedUs < requestMsMax * 1_000) this.shown = { ...this.shown, ...status };
  }
}
