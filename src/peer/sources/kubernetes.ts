/** The discovery source that lists the pods matching a selector. It is loaded on first use. */

import { hostname } from 'node:os';
import { listGapMsMax } from '../../protocol/discovery/look-ups.ts';
import { readPodList } from '../../protocol/discovery/own-pod.ts';
import type { Pod } from '../../protocol/discovery/pods.ts';
import { describeMs } from '../api/words.ts';
import { describeSource } from '../options/resolve-discovery.ts';
import type { SourceAnswer } from '../runtime/discovery-source.ts';
import { wallNow } from '../runtime/node-runtime.ts';
import { fetchPods, type PodQuery } from './kubernetes-api.ts';
import type { OwnAddresses } from './own-addresses.ts';
import { podNameIn, readAccountFile } from './service-account.ts';
import { readProc } from './system-files.ts';

/** Length of a clock tick in /proc, which is the same on all Linux platforms. */
const tickMs = 10;

/** Read once, because the wall clock may jump later. */
const startedAt = containerStart(wallNow());

export async function listPods(
  query: PodQuery,
  own: OwnAddresses,
  hasQuorum = false,
): Promise<SourceAnswer> {
  const wall = wallNow();
  const podName = podNameIn(readAccountFile('token'));
  const all = await fetchPods(query);
  const identity = { podName, hostname: hostname(), addresses: own.all, startedAt, wall };
  const { likelyPod, pod, pods, result: facts } = readPodList(all, identity);
  const { list } = facts;
  const answer = { ...facts, ...own.checkListing({ list }, describeSource(query)), pods };
  if (answer.blocker) return answer;
  if (own.all.some((address) => list.includes(address))) {
    return hasQuorum ? answer : { ...answer, blocker: whyTooSlow(wallNow() - wall) };
  }
  const selector = `the selector ${query.selector} in namespace ${query.account.namespace}`;
  // An observer has no address, nor does a peer whose port is in use.
  if (own.all.length === 0) {
    const blocker =
      `${selector} matches no pod with both an IP address and containerPort ` +
      `${query.port}. Check the pods' labels and ports`;
    return list.length > 0 ? answer : { ...answer, blocker };
  }
  const blocker = whyUnlisted(likelyPod, selector, query.port);
  // An unlisted member may just be a Job. But if this peer has a quorum and the list is empty, the
  // voters are unlisted too, so the discovery source is misconfigured.
  const isWrong = hasQuorum && blocker && list.length === 0;
  const warning = facts.podFacts?.replacesAllVoters
    ? 'This peer will not become ready, because this rolling update would leave ' +
      `${pod?.workload} without any pod that can vote. Add containerPort: ${query.port} back ` +
      'to the pod template.'
    : isWrong && `Discovery lists no pods: ${blocker}.`;
  return { ...answer, blocker, ...(warning && { warning }) };
}

/** Explains a lookup so slow that it restarts a bootstrapping peer's wait (rule 13.5). */
function whyTooSlow(ms: number): string | undefined {
  if (ms <= listGapMsMax) return undefined;
  return (
    `the Kubernetes API took ${describeMs(ms)} to list the pods. To bootstrap a mesh, a peer ` +
    `needs a new pod list at least every ${describeMs(listGapMsMax)}. Either reduce the load ` +
    'on the API server, or create a FlowSchema that gives this service account a higher priority'
  );
}

/**
 * Explains why this pod is not listed. A missing `podIP` is normal at startup, so the peer reports
 * that case only after `discoveryDelay`.
 */
function whyUnlisted(self: Pod | undefined, selector: string, port: number): string | undefined {
  const so = 'so this peer can only join a running mesh. If this pod should be able to vote,';
  if (self === undefined) {
    return `${selector} does not match this pod, ${so} correct the selector or the pod's labels`;
  }
  if (self.container === null) {
    return `this pod does not declare TCP port ${port}, ${so} add containerPort: ${port}`;
  }
  const [address] = self.addresses;
  const fix = `Remove the "listen.host" and "advertise" options to use the pod's address`;
  return (
    address && `this pod is listed at ${address}, but this peer has a different address. ${fix}`
  );
}

/**
 * Returns when this process's container started, on the host's wall clock (rule 13.19). That is the
 * start time of PID 1, which may be npm or a shell.
 *
 * @returns a time before this container's start if containers share a PID namespace, or -Infinity
 * if /proc has no value
 */
export function containerStart(wall: number): number {
  // The start time is field 22. Skip the program name in parentheses, which may contain spaces.
  const ticks = Number(readProc('1/stat').split(') ').at(-1)?.split(' ')[19]);
  const ageMs = 1_000 * Number.parseFloat(readProc('uptime')) - ticks * tickMs;
  return ticks > 0 && ageMs >= 0 ? wall - ageMs - tickMs : -Infinity;
}
