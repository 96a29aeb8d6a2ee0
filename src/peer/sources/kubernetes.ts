/**
 * Lists the instances among the pods of a selector. Only a complete answer of the API server is a
 * list (rule 13.18). This file loads at its first use.
 */

import { ClientRequest, type IncomingMessage } from 'node:http';
import { Agent } from 'node:https';
import { hostname } from 'node:os';
import { TLSSocket } from 'node:tls';
import { printable } from '../api/printable.ts';
import { messageOf } from '../api/words.ts';
import { isRecord } from '../options/checks.ts';
import { addressOf } from '../options/ip-addresses.ts';
import { describeSource, type KubernetesSource } from '../options/resolve-discovery.ts';
import {
  isAmount,
  isFlag,
  isText,
  listOf,
  objectOf,
  oneOf,
  orAbsent,
  orNull,
  type Shape,
} from '../options/shapes.ts';
import type { SourceAnswer } from '../runtime/discovery-source.ts';
import { unmocked } from '../sockets/unmocked.ts';
import { answerMsMax, inTime } from './answer-time.ts';
import type { OwnAddresses } from './own-addresses.ts';
import {
  KubernetesError,
  reachCure,
  readAccountFile,
  type ServiceAccount,
} from './service-account.ts';

// The fields of a pod that discovery reads. The API leaves out each empty field.

const isIp = (value: unknown): value is string => isText(value) && addressOf(value, 1) !== null;

const isContainer = objectOf({
  name: isText,
  restartPolicy: orAbsent(isText),
  ports: orAbsent(listOf(objectOf({ containerPort: isAmount, protocol: orAbsent(isText) }))),
});

const isStatuses = orAbsent(listOf(objectOf({ name: isText, state: orAbsent(isRecord) })));

const isPod = objectOf({
  metadata: objectOf({ name: isText }),
  spec: objectOf({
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

/** One unreadable pod fails the whole list, because a voter may run there. */
const isPodList = objectOf({
  kind: oneOf('PodList'),
  // With `continue`, the answer is one page of the list.
  metadata: objectOf({ continue: oneOf(undefined, '') }),
  items: orNull(listOf(isPod)),
});

/** The type that `isPod` proves. */
type Pod = typeof isPod extends Shape<infer Fields> ? Fields : never;

interface PodQuery extends KubernetesSource {
  readonly account: ServiceAccount;
  readonly signal: AbortSignal | undefined;
}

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

/** Enough for 2,000 pods of 16 kB each. */
const answerBytesMax = 32_000_000;

/** @throws {KubernetesError} */
async function fetchPods(query: PodQuery): Promise<readonly Pod[]> {
  // Kubernetes replaces these files while the pod runs.
  const [token, ca] = [readAccountFile('token'), readAccountFile('ca.crt')];
  // The application may have a proxy in its global agent, or NODE_TLS_REJECT_UNAUTHORIZED=0.
  const agent = new Agent({ ca, rejectUnauthorized: true });
  const reading = send(query, agent, token).then((response) => read(query, response));
  const answer = await inTime(reading).finally(() => agent.destroy());
  if (answer === undefined) throw fault(query, `did not answer within ${answerMsMax / 1_000} s`);
  const { status, body } = answer;
  if (status !== 200) {
    const words = isRecord(body) && typeof body.message === 'string' ? ` (${body.message})` : '';
    const shown = printable(words.replaceAll(token, '…').slice(0, 400));
    throw fault(query, `answered HTTP ${status}${shown}`, cureOf(status, query));
  }
  if (isPodList(body)) return body.items ?? [];
  throw fault(query, 'sent no complete list of pods', proxyCure);
}

function send(query: PodQuery, agent: Agent, token: string): Promise<IncomingMessage> {
  const { account, selector, signal } = query;
  const { host, namespace, port } = account;
  // `resourceVersion` would allow an old list, and `limit` a part of the list.
  const search = new URLSearchParams({
    labelSelector: selector,
    // Ended jobs can leave thousands of pods.
    fieldSelector: 'status.phase!=Succeeded,status.phase!=Failed',
  });
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods?${search}`;
  const authorization = `Bearer ${token}`;
  const headers = { accept: 'application/json', authorization, 'user-agent': 'lockmesh' };
  return new Promise((resolve, reject) => {
    // global-agent replaces `https.get`, and would swap this agent for that of its proxy.
    const options = { agent, headers, host, path, port, protocol: 'https:', signal };
    const request = unmocked(() => new ClientRequest(options, resolve).end());
    request.on('error', (error: NodeJS.ErrnoException) => {
      const why = error.code ?? messageOf(error);
      if (request.socket instanceof TLSSocket && request.socket.authorizationError) {
        reject(fault(query, `has an untrusted certificate (${why})`, certificateCure));
      } else reject(fault(query, `is unreachable (${why})`));
    });
  });
}

async function read(query: PodQuery, response: IncomingMessage) {
  const chunks: Buffer[] = [];
  let bytes = 0;
  let body: unknown;
  try {
    for await (const chunk of response) {
      bytes += chunk.length;
      if (bytes > answerBytesMax) break;
      chunks.push(chunk);
    }
    if (bytes <= answerBytesMax) body = JSON.parse(Buffer.concat(chunks).toString());
  } catch {
    // The answer is cut off, or no JSON. The error would quote it, and a pod may contain secrets.
  }
  if (bytes <= answerBytesMax) return { status: response.statusCode, body };
  const what = `sent more than ${answerBytesMax / 1e6} MB`;
  throw fault(query, what, 'Narrow the selector to the pods of this service');
}

const proxyCure = 'Check the API server, and any proxy before it';

const certificateCure =
  'Check that KUBERNETES_SERVICE_HOST and the ca.crt of the service account belong to this ' +
  'cluster, and that no proxy answers there';

function cureOf(status: number | undefined, { account, selector }: PodQuery): string {
  switch (status) {
    case 400:
      return `Correct the selector in discover. Test it with kubectl get pods -l '${selector}'`;
    case 401:
      return (
        'The token of this pod has expired, or is invalid. Check that its service account ' +
        'exists, and replace the pod'
      );
    case 403:
      return (
        'Give the service account of this pod a Role with the verb list on pods, and a ' +
        `RoleBinding, in the namespace ${account.namespace}`
      );
    case 429:
      return 'It throttles requests. Lower its load, or give this service account a FlowSchema';
    default:
      return proxyCure;
  }
}

function fault({ account }: PodQuery, what: string, advice = reachCure): KubernetesError {
  const { host, port } = account;
  const address = addressOf(host, port) ?? `${host}:${port}`;
  return new KubernetesError(`the Kubernetes API at ${address} ${what}`, advice);
}
