/** Simulates pods that the selector does not match, or that cannot tell their own name. */

import { type HostedPod, readPodList } from '../../../src/protocol/discovery/own-pod.ts';
import { SimPod } from '../../../src/sim/world/pods.ts';

/** The label is part of the pod, so a cached or frozen list keeps its old value. */
interface LabeledPod extends HostedPod {
  readonly hasLabel?: boolean;
}

/** Sets whether the selector matches a pod. */
export function setLabel(pod: SimPod, hasLabel: boolean): void {
  const shown: LabeledPod = { ...pod.shown, hasLabel };
  pod.shown = shown;
}

/** Gives a pod a service account token from a Secret, which does not name the pod. */
export function unbindToken(pod: SimPod): void {
  const identityOf = pod.identityOf.bind(pod);
  pod.identityOf = (...args) => ({ ...identityOf(...args), podName: undefined });
}

export function isSelected({ hasLabel = true }: LabeledPod): boolean {
  return hasLabel;
}

// Every pod applies the selector to the list that it reads, including pods that start later.
const { read } = SimPod.prototype;
SimPod.prototype.read = function (all, wall, container) {
  const selected = all.filter(isSelected);
  const answer = read.call(this, selected, wall, container);
  if (isSelected(this.shown)) return answer;
  const { likelyPod } = readPodList(selected, this.identityOf(container, wall));
  if (likelyPod !== undefined) return answer;
  return { ...answer, blocker: 'the selector does not match this pod' };
};
