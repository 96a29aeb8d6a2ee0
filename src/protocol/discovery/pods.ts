/**
 * Decides what the state of each pod means for discovery (rules 13.18 to 13.20). The real source
 * and the simulator both ask here. Any status may be late, but those of one pod keep their order.
 */

import type { Answer } from './own-state.ts';

/** What the API knows of a pod that has not ended. Times are by the wall clock of their writer. */
export interface Pod {
  readonly name: string;
  readonly node?: string | undefined;
  /** The availability zone of its node. */
  readonly zone?: string | undefined;
  /** What replaces it in a rollout, such as `Deployment billing`. A Job does not count. */
  readonly workload?: string | undefined;
  /** The first has the `podIP`. A second has the other IP version. */
  readonly addresses: readonly string[];
  /** Of the container that declares the port; `null` if none does. */
  readonly container: ContainerState | null;
  /** The latest start of any container that runs. The status is at least that new. */
  readonly startedAt?: number | undefined;
  /** The end of its grace period, if it is Terminating. */
  readonly deletedAt?: number | undefined;
}

/** `restarted`: it runs after a crash, and has not passed a readiness probe. */
export type ContainerState = 'running' | 'restarted' | 'stopped';

/** The peer that has asked. */
export interface PodReader {
  /** One of the pods; `undefined` if the selector does not match. */
  readonly pod: Pod | undefined;
  /** When its container started, at the earliest. */
  readonly startedAt: number;
  /** When it asked. */
  readonly wall: number;
}

/** The API drops the fractions of a second. */
const roundingMs = 1_000;

/** The API server ends each request after this time, so no status is on its way for longer. */
export const requestMsMax = 60_000;

/** For how long a restart explains a refusal. */
const bootMsMax = 60_000;

export function judgePods(pods: readonly Pod[], reader: PodReader): Answer {
  const own = reader.pod;
  const listed = listedOf(pods);
  const list = [...listed];
  // Pods with `hostNetwork` share an address, and an ending pod may show that of a new one.
  const whereAll = (test: (pod: Pod) => boolean): readonly string[] => {
    const others = listedOf(pods.filter((pod) => !test(pod)));
    return list.filter((address) => !others.has(address));
  };
  const booting = new Set(whereAll((pod) => isBooting(pod, reader)));
  return {
    list,
    extra: [...new Set(pods.flatMap((pod) => pod.addresses))].filter((it) => !listed.has(it)),
    stopped: whereAll((pod) => pod.container === 'stopped' || (pod === own && isStale(reader))),
    booting: pods.flatMap(({ addresses: [address = ''], container, startedAt = -Infinity }) => {
      return container !== null && booting.has(address) ? { address, startedAt } : [];
    }),
    terminating: whereAll((pod) => pod.deletedAt !== undefined),
    zone: own?.zone,
    lacksPort: own?.container === null,
    replacesAllVoters: own?.container === null && hasAllPorts(own.workload, pods),
  };
}

function listedOf(pods: readonly Pod[]): ReadonlySet<string> {
  return new Set(pods.flatMap((pod) => (pod.container ? pod.addresses.slice(0, 1) : [])));
}

/**
 * Whether the status is still that of an earlier container. The news of its end is then on the way,
 * and would hide this peer from a founder. So this peer must get no vote yet (rule 13.19).
 */
function isStale({ pod, startedAt, wall }: PodReader): boolean {
  if (pod?.startedAt === undefined || wall > startedAt + requestMsMax) return false;
  return pod.startedAt + roundingMs < startedAt;
}

/** Only the older of two pods excuses the other, so a firewall lets at most one found (13.19). */
function isBooting({ container, startedAt = -Infinity }: Pod, reader: PodReader): boolean {
  if (container !== 'restarted' || reader.wall > startedAt + bootMsMax) return false;
  return startedAt > (reader.pod?.startedAt ?? -Infinity);
}

/** Whether no lasting pod would have the port, after a rollout of that workload has dropped it. */
function hasAllPorts(workload: string | undefined, pods: readonly Pod[]): boolean {
  const lasting = pods.filter((pod) => pod.container !== null && pod.workload !== undefined);
  return lasting.length > 0 && lasting.every((pod) => pod.workload === workload);
}
