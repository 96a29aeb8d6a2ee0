/**
 * Converts Kubernetes pod statuses into a lookup result (rules 13.18 to 13.20). Both the real
 * discovery source and the simulator use it. Any status may be late, but each pod's statuses arrive
 * in order.
 */

import type { LookUpResult } from './own-state.ts';

/**
 * The API's view of a pod that has not terminated. Each time comes from the wall clock of the
 * component that wrote it.
 */
export interface Pod {
  readonly name: string;
  readonly node?: string | undefined;
  /** The availability zone of the pod's node. */
  readonly zone?: string | undefined;
  /**
   * The workload whose rolling update replaces the pod, such as `Deployment billing`. A Job does
   * not count.
   */
  readonly workload?: string | undefined;
  /** The address with the `podIP`, followed by one with the other IP version, if any. */
  readonly addresses: readonly string[];
  /** The state of the container that declares the port, or `null` if none does. */
  readonly container: ContainerState | null;
  /** The latest start time of any running container. The status is at least that recent. */
  readonly startedAt?: number | undefined;
  /** The end of the pod's grace period, if it is Terminating. */
  readonly deletedAt?: number | undefined;
}

/**
 * A `new` or `restarted` container runs, but has not passed a readiness probe. It is `new` if it
 * runs for the first time.
 */
export type ContainerState = 'running' | 'new' | 'restarted' | 'stopped';

/** The peer that listed the pods. */
export interface PodReader {
  /** The peer's own pod, or `undefined` if the selector does not match it. */
  readonly pod: Pod | undefined;
  /** The earliest time at which the peer's container can have started. */
  readonly startedAt: number;
  /** Wall clock time of the lookup. */
  readonly wall: number;
}

/** Precision of the API's timestamps, which are truncated to whole seconds. */
const roundingMs = 1_000;

/** The API server's request timeout, and thus the longest that a status can be in transit. */
export const requestMsMax = 60_000;

/** How long after a container's start that start can explain a refused connection. */
const bootMsMax = 60_000;

export function evaluatePods(pods: readonly Pod[], reader: PodReader): LookUpResult {
  const own = reader.pod;
  const listed = listedOf(pods);
  const list = [...listed];
  // Several pods can have one address: `hostNetwork` pods share it, and a terminating pod may still
  // show the address of a new one.
  const whereAll = (test: (pod: Pod) => boolean): readonly string[] => {
    const others = listedOf(pods.filter((pod) => !test(pod)));
    return list.filter((address) => !others.has(address));
  };
  const booting = new Set(whereAll((pod) => isBooting(pod, reader)));
  const extra = [...new Set(pods.flatMap((pod) => pod.addresses))].filter((it) => !listed.has(it));
  const podFacts = {
    stopped: whereAll((pod) => pod.container === 'stopped' || (pod === own && isStale(reader))),
    partlyRunning: whereAll((pod) => pod.container === 'stopped' && pod.startedAt !== undefined),
    booting: pods.flatMap(({ addresses: [address = ''], container, startedAt = -Infinity }) => {
      if (container === null || !booting.has(address)) return [];
      return { address, startedAt, isRestart: container === 'restarted' };
    }),
    terminating: whereAll((pod) => pod.deletedAt !== undefined),
    zone: own?.zone,
    lacksPort: own?.container === null,
    replacesAllVoters: own?.container === null && ownsAllPodsWithPort(own.workload, pods),
  };
  return { list, extra, podFacts };
}

function listedOf(pods: readonly Pod[]): ReadonlySet<string> {
  return new Set(pods.flatMap((pod) => (pod.container ? pod.addresses.slice(0, 1) : [])));
}

/**
 * Returns whether the reader's pod status still describes an earlier container. That container's
 * "stopped" status is then still to come, and would hide this peer from a bootstrapping peer, so
 * this peer must not get a vote yet (rule 13.19).
 */
function isStale({ pod, startedAt, wall }: PodReader): boolean {
  if (pod?.startedAt === undefined || wall > startedAt + requestMsMax) return false;
  return pod.startedAt + roundingMs < startedAt;
}

/**
 * Returns whether a recent start explains why a pod refuses connections. That start counts only
 * if it came after the reader's own start, so at most one of the two pods bootstraps behind a
 * firewall (rule 13.19).
 */
function isBooting({ container, startedAt = -Infinity }: Pod, reader: PodReader): boolean {
  if (container !== 'new' && container !== 'restarted') return false;
  if (reader.wall > startedAt + bootMsMax) return false;
  return startedAt > (reader.pod?.startedAt ?? -Infinity);
}

/**
 * Returns whether this workload owns all the long-running pods that declare the port. If so, a
 * rolling update that drops the port leaves no such pod.
 */
function ownsAllPodsWithPort(workload: string | undefined, pods: readonly Pod[]): boolean {
  const lasting = pods.filter((pod) => pod.container !== null && pod.workload !== undefined);
  return lasting.length > 0 && lasting.every((pod) => pod.workload === workload);
}
