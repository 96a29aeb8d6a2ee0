/** Lists the instances among the pods of a selector. This file loads at its first use. */

import { hostname } from 'node:os';
import { addressOf } from '../options/ip-addresses.ts';
import { describeSource } from '../options/resolve-discovery.ts';
import type { SourceAnswer } from '../runtime/discovery-source.ts';
import { fetchPods, type PodQuery } from './kubernetes-api.ts';
import type { OwnAddresses } from './own-addresses.ts';

import type { Pod } from './pod-objects.ts';

interface Instance {
  readonly pod: Pod;
  /** The first has the `podIP`. A second has the other IP version. */
  readonly addresses: readonly string[];
  readonly hasPort: boolean;
  readonly isStopped: boolean;
}

export async function listPods(
  query: PodQuery,
  own: OwnAddresses,
  hasQuorum = false,
): Promise<SourceAnswer> {
  const all = (await fetchPods(query))
    .filter(({ status }) => status.phase !== 'Succeeded' && status.phase !== 'Failed')
    .map((pod) => instanceOf(pod, query.port));
  const isHere = (it: Instance): boolean => it.addresses.some((at) => own.all.includes(at));
  const named = all.find(({ pod }) => pod.metadata.name === hostname());
  // An ending pod may still show the IP that this pod has now. That entry must give no vote.
  const instances = all.filter((it) => named === undefined || it === named || !isHere(it));
  const listed = listedOf(instances);
  const running = listedOf(instances.filter(({ isStopped }) => !isStopped));
  const list = [...listed];
  const answer = {
    ...own.judge({ list }, describeSource(query)),
    extra: [...new Set(instances.flatMap((it) => it.addresses))].filter((it) => !listed.has(it)),
    stopped: list.filter((address) => !running.has(address)),
  };
  if (answer.obstacle || own.all.some((address) => listed.has(address))) return answer;
  const selector = `the selector ${query.selector} in the namespace ${query.account.namespace}`;
  // An observer, or a peer whose port is in use.
  if (own.all.length === 0) {
    const obstacle =
      `${selector} matches no pod with a podIP and containerPort: ${query.port}. Check the ` +
      'labels and the ports of the pods';
    return list.length > 0 ? answer : { ...answer, obstacle };
  }
  const self = named ?? all.find(isHere) ?? all.find(mayBeThisPod);
  const obstacle = whyUnlisted(self, selector, query.port);
  // An unlisted member may be a job. But if the voters are missing too, the source is wrong.
  const isWrong = hasQuorum && obstacle && list.length === 0;
  return { ...answer, obstacle, ...(isWrong && { doubt: `No pod is listed: ${obstacle}.` }) };
}

function instanceOf(pod: Pod, port: number): Instance {
  const { containers, initContainers = [] } = pod.spec;
  const { containerStatuses = [], initContainerStatuses = [], podIP, podIPs = [] } = pod.status;
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always');
  const withPort = [...containers, ...sidecars].filter(({ ports = [] }) => {
    return ports.some((it) => it.containerPort === port && (it.protocol ?? 'TCP') === 'TCP');
  });
  // A container without a status may run.
  const stopped = [...containerStatuses, ...initContainerStatuses].flatMap(({ name, state }) => {
    return state?.waiting || state?.terminated ? name : [];
  });
  const ips = new Set([podIP ?? '', ...podIPs.map(({ ip }) => ip)]);
  return {
    pod,
    addresses: [...ips].flatMap((ip) => addressOf(ip, port) ?? []),
    hasPort: withPort.length > 0,
    isStopped: withPort.every(({ name }) => stopped.includes(name)),
  };
}

/** Pods with `hostNetwork` share the address of their node. */
function listedOf(instances: readonly Instance[]): ReadonlySet<string> {
  return new Set(instances.flatMap((it) => (it.hasPort ? it.addresses.slice(0, 1) : [])));
}

/** A host name may be cut, have a domain, or be that of the node. */
function mayBeThisPod({ addresses, pod: { metadata, spec } }: Instance): boolean {
  if (spec.hostNetwork) return addresses.length === 0;
  return (spec.hostname ?? metadata.name.slice(0, 63)) === hostname().split('.')[0];
}

/** A missing `podIP` is normal at a start. The peer names it after `discoveryDelay`. */
function whyUnlisted(
  self: Instance | undefined,
  selector: string,
  port: number,
): string | undefined {
  const so = 'so this peer can only join a running mesh. If it is an instance of the service,';
  if (self === undefined) {
    return `${selector} does not match this pod, ${so} correct the selector or the pod's labels`;
  }
  if (!self.hasPort) {
    return `this pod does not declare the TCP port ${port}, ${so} add containerPort: ${port}`;
  }
  const [address] = self.addresses;
  const cure = 'Leave out listen.host and advertise';
  return address && `this pod is listed at ${address}, but this peer has another address. ${cure}`;
}
