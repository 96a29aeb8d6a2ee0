/**
 * Simulates a Kubernetes pod. Its main container declares the port, and it may have a sidecar. Each
 * status is a snapshot of both when one started or stopped. It reaches the API after a delay, but
 * always after the pod's earlier statuses (rule 13.19). Probes are not simulated.
 */

import type { SourceAnswer } from '../../peer/runtime/discovery-source.ts';
import { type HostedPod, type PodIdentity, readPodList } from '../../protocol/discovery/own-pod.ts';
import { type Pod, requestMsMax } from '../../protocol/discovery/pods.ts';
import type { Kernel } from './kernel.ts';

type Status = Pick<Pod, 'container' | 'startedAt'>;

export type Container = 'main' | 'sidecar';

export class SimPod {
  /** The pod as the API reports it, once the `podIP` is known. */
  shown: HostedPod;
  /** Returns the delay of the next status, in milliseconds. */
  drawLag: () => number;
  readonly #kernel: Kernel;
  /** The statuses in transit to the API, oldest first. */
  readonly #sent: { status: Status; sentUs: number; dueUs: number }[] = [];
  /** Start time of each running container, by its node's wall clock. */
  readonly #startedAt = new Map<Container, number>();
  /** How many times the main container has started. */
  #starts = 0;

  constructor(kernel: Kernel, pod: Pick<Pod, 'addresses' | 'name'>, drawLag: () => number) {
    this.#kernel = kernel;
    this.shown = { ...pod, hostname: pod.name, container: 'stopped' };
    this.drawLag = drawLag;
  }

  /** The pod as the API reports it until the `podIP` is known. */
  get pending(): HostedPod {
    return { ...this.shown, addresses: [], container: 'stopped', startedAt: undefined };
  }

  /** Starts a container, unless it is running. Its peer may start listening much later. */
  start(wall: number, container: Container = 'main'): void {
    if (this.#startedAt.has(container)) return;
    const isFirstStatus = this.#starts === 0;
    this.#startedAt.set(container, wall);
    if (container === 'main') this.#starts += 1;
    // Set the first status without a delay. It becomes visible together with the `podIP`, whose
    // delay `Discovery` simulates.
    if (isFirstStatus) this.shown = { ...this.shown, ...this.#status() };
    else this.#send(this.#status());
  }

  /** Stops a container. `isReported` is false if the node has failed, including its kubelet. */
  stop(isReported: boolean, container: Container = 'main'): void {
    this.#startedAt.delete(container);
    if (isReported) this.#send(this.#status());
  }

  /** Marks the pod as Terminating. There is no lag, because the API server sets this itself. */
  terminate(graceMs: number): void {
    const { nowUs, wallAtZeroMs } = this.#kernel;
    this.shown = { deletedAt: wallAtZeroMs + nowUs / 1_000 + graceMs, ...this.shown };
  }

  /** Converts a pod list into the discovery response for the peer in one container. */
  read(all: readonly HostedPod[], wall: number, container: Container): SourceAnswer {
    const { pods, result } = readPodList(all, this.identityOf(container, wall));
    return { ...result, pods };
  }

  /** Returns what the peer in one container knows about its own pod. */
  identityOf(container: Container, wall: number): PodIdentity {
    const { addresses, name } = this.shown;
    const startedAt = this.#startedAt.get(container) ?? wall;
    return { podName: name, hostname: name, addresses, startedAt, wall };
  }

  /** Returns the current status, as `readPods` would parse it. */
  #status(): Status {
    const truncate = (wall: number): number => Math.floor(wall / 1_000) * 1_000;
    const starts = [...this.#startedAt.values()].map(truncate);
    const startedAt = starts.length > 0 ? Math.max(...starts) : undefined;
    const main = this.#startedAt.get('main');
    if (main === undefined) return { container: 'stopped', startedAt };
    if (truncate(main) !== startedAt) return { container: 'running', startedAt };
    return { container: this.#starts > 1 ? 'restarted' : 'new', startedAt };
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
