/**
 * The discovery source of the bootstrap model. In Kubernetes, each peer has a pod, and a lookup
 * passes the pods to the real `readPodList`.
 */

import type { HostedPod } from '../../../../src/protocol/discovery/own-pod.ts';
import type { LookUpResult } from '../../../../src/protocol/discovery/own-state.ts';
import { Numbering } from '../numbering.ts';
import type { Code } from './discoveries.ts';
import type { Peer } from './peer.ts';
import type { BootstrapScope } from './scope.ts';

/** What the API shows of a pod's container. The statuses arrive in this order, at any time. */
export const statuses = { previousRuns: 0, previousStopped: 1, runs: 2, stopped: 3 } as const;

/** What the API shows of a dead pod that had a peer's address. It counts down. */
export const deadStatuses = { runs: 2, stopped: 1, removed: 0 } as const;

/** The wall clock time at which a search begins, and at which the restarted containers started. */
export const wallAtStart = 600_000;

/** When the other containers started. No status is in transit for this long. */
const longAgo = wallAtStart - 120_000;

export class Source {
  readonly results: Numbering<LookUpResult> = new Numbering();
  readonly #scope: BootstrapScope;
  readonly #code: Code;
  readonly #peers: readonly Peer[];
  readonly #numbers = new Map<string, number>();

  constructor(scope: BootstrapScope, code: Code, peers: readonly Peer[]) {
    this.#scope = scope;
    this.#code = code;
    this.#peers = peers;
  }

  /** @returns a number in `results` */
  read(reader: Peer, now: number): number {
    const key = `${reader.id} ${now} ${this.#peers.map((peer) => peer.listingKey)}`;
    let number = this.#numbers.get(key);
    if (number === undefined) {
      const isKubernetes = this.#scope.platform === 'kubernetes';
      const result = isKubernetes ? this.#listPods(reader, now) : this.#listAddresses(reader);
      number = this.results.numberOf(JSON.stringify(result), () => result);
      this.#numbers.set(key, number);
    }
    return number;
  }

  #listAddresses(reader: Peer): LookUpResult {
    // As an extra address, a passive peer knows that it is listed, but does not bootstrap.
    if (!reader.isActive) return { list: [], extra: [reader.id] };
    const omitted = this.#scope.listsOnlyOthers?.includes(reader.id) ? reader : null;
    const listed = this.#peers.filter((peer) => peer.has('isListed') && peer !== omitted);
    return { list: listed.map(({ id }) => id) };
  }

  /** Follows `listPods` in src/peer/sources/kubernetes.ts. */
  #listPods(reader: Peer, now: number): LookUpResult {
    // A passive peer asks no one, so other addresses would only multiply its states.
    const pods = (reader.isActive ? this.#peers : [reader]).flatMap((peer) => this.#podsAt(peer));
    const identity = {
      podName: this.#scope.tokenNamesNoPod ? undefined : reader.id,
      hostname: reader.id,
      addresses: [reader.id],
      startedAt: this.#startOf(reader),
      wall: wallAtStart + now,
    };
    const { likelyPod, result } = this.#code.readPodList(pods, identity);
    const sorted = { ...result, list: result.list.toSorted() };
    if (!reader.isActive) return { ...sorted, blocker: 'this peer is passive' };
    if (result.list.includes(reader.id) || likelyPod !== undefined) return sorted;
    return { ...sorted, blocker: 'the selector does not match this pod' };
  }

  #podsAt(peer: Peer): readonly HostedPod[] {
    const pods: HostedPod[] = [];
    if (peer.has('deadPod')) {
      const name = `dead-${peer.id}`;
      const dead = { name, hostname: name, addresses: [peer.id] };
      if (peer.get('deadPod') === deadStatuses.stopped)
        pods.push({ ...dead, container: 'stopped' });
      else pods.push({ ...dead, container: 'running', startedAt: 0 });
    }
    if (peer.has('isOmitted') || (peer.hasExited && !peer.has('isListed'))) return pods;
    const names = { name: peer.id, hostname: peer.id };
    if (!peer.has('isListed')) return [...pods, { ...names, addresses: [], container: 'stopped' }];
    return [...pods, { ...names, addresses: [peer.id], ...this.#statusOf(peer) }];
  }

  #statusOf(peer: Peer): Pick<HostedPod, 'container' | 'startedAt'> {
    const status = peer.get('status');
    if (status === statuses.previousRuns) return { container: 'running', startedAt: longAgo };
    const startedAt = this.#startOf(peer);
    if (status === statuses.runs) {
      return { container: startedAt === longAgo ? 'running' : 'restarted', startedAt };
    }
    const hasSidecar = this.#scope.sidecars?.includes(peer.id);
    return hasSidecar ? { container: 'stopped', startedAt } : { container: 'stopped' };
  }

  #startOf({ id }: Peer): number {
    return this.#scope.restarted?.includes(id) ? wallAtStart : longAgo;
  }
}
