/** Finds a peer's own pod in a pod list, and evaluates the list for that peer (rule 13.18). */

import type { LookUpResult } from './own-state.ts';
import { evaluatePods, type Pod, type PodReader } from './pods.ts';

export interface HostedPod extends Pod {
  /** The host name inside the pod, without a domain, or `null` if the pod uses the node's. */
  readonly hostname: string | null;
}

/** What a peer knows about itself without the pod list. */
export interface PodIdentity extends Omit<PodReader, 'pod'> {
  /** The pod that the service account token is bound to. A token from a Secret names no pod. */
  readonly podName?: string | undefined;
  readonly hostname: string;
  /** The addresses at which the peer listens. */
  readonly addresses: readonly string[];
}

export interface PodListView {
  readonly result: LookUpResult;
  /** The pods, without those that only share this peer's address. */
  readonly pods: readonly HostedPod[];
  /** The peer's own pod, if the list shows which one that is. */
  readonly pod: Pod | undefined;
  /** The pod that is most likely the peer's own. Use it only to explain a problem. */
  readonly likelyPod: Pod | undefined;
}

export function readPodList(all: readonly HostedPod[], own: PodIdentity): PodListView {
  const isHere = (pod: Pod): boolean => pod.addresses.some((at) => own.addresses.includes(at));
  const mayBeOwn = (pod: HostedPod): boolean => {
    if (pod.hostname === null) return pod.addresses.length === 0;
    return pod.hostname === own.hostname.split('.')[0];
  };
  const named = all.find(({ name }) => name === (own.podName ?? own.hostname));
  // If the token names a pod that the list omits, no entry is this peer's own.
  const isIdentified = own.podName !== undefined || named !== undefined;
  // A dead or terminating pod may still show the IP that this pod has now. Drop that entry, so that
  // it cannot qualify this peer as a voter.
  const pods = all.filter((pod) => !isIdentified || pod === named || !isHere(pod));
  // With `hostNetwork`, several pods have this address, and the newest is most likely this one.
  const here = pods
    .filter(isHere)
    .sort((one, other) => (other.startedAt ?? 0) - (one.startedAt ?? 0));
  // A peer must not pick the wrong pod, because it stops its lookups if its pod omits the port.
  const isAmbiguous = pods.some((pod) => mayBeOwn(pod) && !here.includes(pod));
  const withPort = here.find(({ container }) => container !== null);
  const pod = named ?? withPort ?? (isAmbiguous ? undefined : here[0]);
  return {
    result: evaluatePods(pods, { pod, startedAt: own.startedAt, wall: own.wall }),
    pods,
    pod,
    likelyPod: isIdentified ? named : (all.find(isHere) ?? all.find(mayBeOwn)),
  };
}
