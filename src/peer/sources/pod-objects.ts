/** Validates and parses a pod list from the Kubernetes API, which omits all empty fields. */

import type { HostedPod } from '../../protocol/discovery/own-pod.ts';
import type { ContainerState } from '../../protocol/discovery/pods.ts';
import {
  isAmount,
  isFlag,
  isRecord,
  isText,
  listOf,
  objectOf,
  oneOf,
  orAbsent,
  orNull,
  type Shape,
} from '../codec/shapes.ts';
import { addressOf } from '../options/ip-addresses.ts';
import { timeOfIso } from '../runtime/iso-time.ts';

const isIp = (value: unknown): value is string => isText(value) && addressOf(value, 1) !== null;

const isContainer = objectOf({
  name: isText,
  restartPolicy: orAbsent(isText),
  readinessProbe: orAbsent(isRecord),
  ports: orAbsent(listOf(objectOf({ containerPort: isAmount, protocol: orAbsent(isText) }))),
});

const isState = objectOf({
  waiting: orAbsent(isRecord),
  running: orAbsent(isRecord),
  terminated: orAbsent(isRecord),
});

const isStatus = objectOf({
  name: isText,
  ready: orAbsent(isFlag),
  state: orAbsent(isState),
  lastState: orAbsent(isState),
});

const isStatuses = orAbsent(listOf(isStatus));

const isPod = objectOf({
  metadata: objectOf({
    name: isText,
    labels: orAbsent(isRecord),
    ownerReferences: orAbsent(listOf(objectOf({ kind: isText, name: isText }))),
    deletionTimestamp: orAbsent(isText),
  }),
  spec: objectOf({
    nodeName: orAbsent(isText),
    hostname: orAbsent(isText),
    hostNetwork: orAbsent(isFlag),
    containers: listOf(isContainer),
    initContainers: orAbsent(listOf(isContainer)),
  }),
  status: objectOf({
    phase: orAbsent(isText),
    podIP: orAbsent(isIp),
    podIPs: orAbsent(listOf(objectOf({ ip: isIp }))),
    containerStatuses: isStatuses,
    initContainerStatuses: isStatuses,
  }),
});

/** One invalid pod fails the whole list, because a voter may be running in it. */
const isPodList = objectOf({
  kind: oneOf('PodList'),
  // A `continue` token means that the response is only one page of the list.
  metadata: objectOf({ continue: oneOf(undefined, '') }),
  items: orNull(listOf(isPod)),
});

/** The type that a shape check narrows its argument to. */
type Validated<Test> = Test extends Shape<infer Fields> ? Fields : never;

type PodObject = Validated<typeof isPod>;

/** Returns the pods that have not terminated, or `null` if `body` is not a complete pod list. */
export function readPods(body: unknown, port: number): readonly HostedPod[] | null {
  if (!isPodList(body)) return null;
  return (body.items ?? [])
    .filter(({ status }) => status.phase !== 'Succeeded' && status.phase !== 'Failed')
    .map((object) => readPod(object, port));
}

function readPod({ metadata, spec, status }: PodObject, port: number): HostedPod {
  const { containers, initContainers = [] } = spec;
  const { containerStatuses = [], initContainerStatuses = [], podIP, podIPs = [] } = status;
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always');
  const withPort = [...containers, ...sidecars].filter(({ ports = [] }) => {
    return ports.some((it) => it.containerPort === port && (it.protocol ?? 'TCP') === 'TCP');
  });
  const statuses = [...containerStatuses, ...initContainerStatuses];
  const states = withPort.map((container) => stateOf(container, statuses));
  const starts = startsOf(statuses);
  const ips = new Set([podIP ?? '', ...podIPs.map(({ ip }) => ip)]);
  const zone = metadata.labels?.['topology.kubernetes.io/zone'];
  return {
    name: metadata.name,
    hostname: spec.hostNetwork ? null : (spec.hostname ?? metadata.name.slice(0, 63)),
    node: spec.nodeName,
    zone: isText(zone) && zone !== '' ? zone : undefined,
    workload: workloadOf(metadata),
    addresses: [...ips].flatMap((ip) => addressOf(ip, port) ?? []),
    container: safestFirst.find((state) => states.includes(state)) ?? null,
    startedAt: starts.length > 0 ? Math.max(...starts) : undefined,
    deletedAt: timeOf(metadata.deletionTimestamp),
  };
}

/** Order of precedence if several containers declare the port. */
const safestFirst: readonly ContainerState[] = ['running', 'new', 'restarted', 'stopped'];

function stateOf(
  { name, readinessProbe }: Validated<typeof isContainer>,
  statuses: readonly Validated<typeof isStatus>[],
): ContainerState {
  const { lastState, ready, state } = statuses.find((status) => status.name === name) ?? {};
  // Count a container as running if it has no status, or if the kubelet has only lost track of it.
  const end = state?.terminated ?? lastState?.terminated;
  if (!state || end?.reason === 'ContainerStatusUnknown') return 'running';
  if (state.waiting || state.terminated) return 'stopped';
  // `Pod.startedAt` is the latest start of any container. If a sidecar started after this
  // container, returning `new` or `restarted` would make an old start look recent.
  const startedAt = timeOf(state.running?.startedAt) ?? 0;
  if (startsOf(statuses).some((other) => other > startedAt)) return 'running';
  // Without a readiness probe, `ready` is true from the start and proves nothing.
  if (ready && readinessProbe) return 'running';
  return end ? 'restarted' : 'new';
}

function startsOf(statuses: readonly Validated<typeof isStatus>[]): readonly number[] {
  return statuses.flatMap(({ state }) => timeOf(state?.running?.startedAt) ?? []);
}

function workloadOf({ ownerReferences = [] }: PodObject['metadata']): string | undefined {
  for (const { kind, name } of ownerReferences) {
    // A ReplicaSet's name is its Deployment's name plus a hash that changes with each release.
    if (kind === 'ReplicaSet') return `Deployment ${name.replace(/-[^-]+$/, '')}`;
    if (kind === 'StatefulSet' || kind === 'DaemonSet') return `${kind} ${name}`;
  }
  return undefined;
}

function timeOf(text: unknown): number | undefined {
  return (isText(text) && timeOfIso(text)) || undefined;
}
