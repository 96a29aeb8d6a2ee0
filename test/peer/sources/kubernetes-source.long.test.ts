/** The Kubernetes discovery source, without a peer. Its mock calls `syncBuiltinESMExports`. */

import { getEventListeners } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { globalAgent } from 'node:https';
import { hostname, networkInterfaces } from 'node:os';
import { inspect } from 'node:util';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openSource } from '../../../src/peer/sources/open-source.ts';
import {
  certificateFor,
  json,
  mockApi,
  pod,
  pods,
  type Reply,
  token,
} from '../../support/mock-kubernetes.ts';
import { failureOf, loopback } from '../../support/sockets.ts';
import { dial } from './real-sources.ts';

const source = { kind: 'kubernetes', selector: 'app=billing', port: 7400 } as const;
const [ip, address] = ['127.0.0.2', '127.0.0.2:7400'];

function list(hasQuorum = false) {
  const { discovery } = openSource(source);
  discovery.addressesOf(`ws://${address}`);
  return discovery.list(hasQuorum);
}

async function expectFailure(words: RegExp): Promise<void> {
  const error = await failureOf(list());
  expect(String(error)).toMatch(words);
  expect(error).not.toHaveProperty('cause');
  expect(inspect(error)).not.toContain(token);
}

test('the request fetches the whole current list, and escapes the selector', async () => {
  const api = await mockApi(pods());
  const selector = 'a/b in (c, d)&limit=1#';
  const global = vi.spyOn(globalAgent, 'createConnection');
  await openSource({ ...source, selector }).discovery.list();
  const { pathname, searchParams } = new URL(`https://api${api.requests[0]?.url}`);
  expect(pathname).toBe('/api/v1/namespaces/shop/pods');
  expect([...searchParams.keys()]).toEqual(['labelSelector', 'fieldSelector']);
  expect(searchParams.get('labelSelector')).toBe(selector);
  expect(global).not.toHaveBeenCalled();
});

test('each request rereads the token and the CA', async () => {
  const { folder, requests, server } = await mockApi(pods());
  const { discovery } = openSource(source);
  await discovery.list();
  const renewed = certificateFor('IP:127.0.0.1');
  server.setSecureContext(renewed);
  writeFileSync(`${folder}/ca.crt`, renewed.cert);
  writeFileSync(`${folder}/token`, 'new\n');
  await discovery.list();
  expect(requests.map((it) => it.headers.authorization)).toEqual([`Bearer ${token}`, 'Bearer new']);
});

const hasIPv6 = Object.values(networkInterfaces())
  .flat()
  .some((it) => it?.address === '::1');

test.runIf(hasIPv6)('the API server may have an IPv6 address', async () => {
  await mockApi(pods(pod(ip)), '::1');
  expect((await list()).list).toEqual([address]);
});

test.runIf(hasIPv6)('a certificate for the wrong IPv6 address gets no token', async () => {
  const { folder, requests, server } = await mockApi(pods(), '::1');
  const other = certificateFor('IP:::2,DNS:kubernetes.default.svc');
  server.setSecureContext(other);
  writeFileSync(`${folder}/ca.crt`, other.cert);
  await expectFailure(/untrusted certificate/);
  expect(requests).toEqual([]);
});

test('an intermediate CA needs no root, and its siblings are not trusted', async () => {
  const { folder, server } = await mockApi(pods(pod(ip)));
  const root = certificateFor('DNS:company');
  const cluster = certificateFor('DNS:cluster', root);
  writeFileSync(`${folder}/ca.crt`, cluster.cert);
  server.setSecureContext(certificateFor('IP:127.0.0.1', cluster));
  expect((await list()).list).toEqual([address]);
  server.setSecureContext(certificateFor('IP:127.0.0.1', root));
  await expectFailure(/untrusted certificate/);
});

test('the error for a missing API port names the environment variable', async () => {
  await mockApi(pods());
  vi.stubEnv('KUBERNETES_SERVICE_PORT', undefined);
  expect(list).toThrow('KUBERNETES_SERVICE_PORT is not set');
});

test('the error for an invalid API port shows its value', async () => {
  await mockApi(pods());
  vi.stubEnv('KUBERNETES_SERVICE_PORT', 'abc');
  expect(list).toThrow(/KUBERNETES_SERVICE_PORT is not a valid port: "abc"\. Set it to/);
});

const listed = { list: [address] };
const stopped = { ...listed, podFacts: { stopped: [address] } };
const extra = { extra: [address] };
const udp = { containers: [{ name: 'app', ports: [{ containerPort: 7400, protocol: 'UDP' }] }] };
const init = (restartPolicy: string | undefined, state: string): object => {
  const initContainers = [{ name: 'side', restartPolicy, ports: [{ containerPort: 7400 }] }];
  const status = { initContainerStatuses: [{ name: 'side', state: { [state]: {} } }] };
  return pod(ip, { port: 80, state: 'waiting', spec: { initContainers }, status });
};

test.each([
  ['a pending pod', [pod(ip, { status: { phase: 'Pending', containerStatuses: [] } })], listed],
  ['a pod in an unknown phase', [pod(ip, { status: { phase: 'Unknown' } })], listed],
  ['a terminating pod', [{ ...pod(ip), metadata: { name: 'a', deletionTimestamp: 'x' } }], listed],
  ['finished pods', ['Succeeded', 'Failed'].map((phase) => pod(ip, { status: { phase } })), {}],
  ['a pod without an IP', [pod(undefined)], {}],
  ['a crash loop', [pod(ip, { state: 'waiting' })], stopped],
  ['a terminated container', [pod(ip, { state: 'terminated' })], stopped],
  ['a job', [pod(ip, { spec: { containers: [{ name: 'app' }] } })], extra],
  ['a UDP port', [pod(ip, { spec: udp })], extra],
  ['a sidecar', [init('Always', 'running')], listed],
  ['a crashed sidecar', [init('Always', 'waiting')], stopped],
  ['an init container', [init(undefined, 'running')], extra],
  [
    'a host network',
    [pod(ip), pod(ip, { state: 'waiting' }), pod(ip, { port: 80 })],
    { ...listed, blocker: undefined },
  ],
  [
    'two IP versions',
    [pod('0::1', { status: { podIPs: [{ ip: '0::1' }, { ip }] } })],
    { list: ['[::1]:7400'], ...extra },
  ],
  ['an old pod with the IP of this pod', [pod(ip), pod(undefined, { name: hostname() })], {}],
])('the address list for %s', async (_what, items, answer) => {
  await mockApi(pods(...items));
  expect(await list()).toMatchObject({ list: [], extra: [], podFacts: { stopped: [] }, ...answer });
});

const now = new Date().toISOString();
const restart = { state: { running: { startedAt: now } }, lastState: { terminated: {} } };
const probed = {
  containers: [{ name: 'app', ports: [{ containerPort: 7400 }], readinessProbe: {} }],
};
const unknown = { terminated: { reason: 'ContainerStatusUnknown' } };
const ownedBy = (kind: string, name: string) => ({
  metadata: { ownerReferences: [{ kind, name }] },
});

test.each([
  ['its node', { spec: { nodeName: 'n' } }, { node: 'n' }],
  ['its zone', { metadata: { labels: { 'topology.kubernetes.io/zone': 'z' } } }, { zone: 'z' }],
  ['its deletion', { metadata: { deletionTimestamp: now } }, { deletedAt: Date.parse(now) }],
  ['its Deployment', ownedBy('ReplicaSet', 'a-b-5d8f'), { workload: 'Deployment a-b' }],
  ['its StatefulSet', ownedBy('StatefulSet', 'a-b'), { workload: 'StatefulSet a-b' }],
  ['no workload for a Job', ownedBy('Job', 'a'), { workload: undefined }],
  ['a first start', { spec: probed }, { container: 'new' }],
  [
    'a ready first start as running',
    { container: { ready: true }, spec: probed },
    { container: 'running' },
  ],
  ['a restart', { container: restart }, { container: 'restarted', startedAt: Date.parse(now) }],
  [
    'a restart without a probe',
    { container: { ...restart, ready: true } },
    { container: 'restarted' },
  ],
  [
    'a ready restart as running',
    { container: { ...restart, ready: true }, spec: probed },
    { container: 'running' },
  ],
  [
    'no restart if a sidecar restarted later',
    {
      container: { ...restart, state: { running: { startedAt: '2020-01-01T00:00:00Z' } } },
      status: { initContainerStatuses: [{ name: 'side', ...restart }] },
    },
    { container: 'running' },
  ],
  ['a lost container as running', { container: { state: unknown } }, { container: 'running' }],
])('the pod details show %s', async (_what, parts, fields) => {
  await mockApi(pods(pod(ip, parts)));
  expect((await list()).pods).toMatchObject([fields]);
});

function tokenWith(claims: unknown): string {
  return ['header', Buffer.from(JSON.stringify(claims)).toString('base64url'), 'sig'].join('.');
}

const boundTo = (name: unknown) => tokenWith({ 'kubernetes.io': { pod: { name } } });

test.each([
  ['its own pod', boundTo('billing-1'), [address]],
  ['a pod outside the selector', boundTo('worker'), []],
  ['no pod', tokenWith({ 'kubernetes.io': { namespace: 'shop' } }), [address]],
  ['a pod without a name', boundTo(7), [address]],
  ['nothing', tokenWith(null), [address]],
])('a peer whose token names %s uses the entry at its address or not', async (_, text, listed) => {
  const { folder } = await mockApi(pods(pod(ip, { name: 'billing-1' })));
  writeFileSync(`${folder}/token`, text);
  const answer = await list();
  expect(answer.list).toEqual(listed);
  expect(answer.blocker?.includes('does not match this pod') ?? false).toBe(listed.length === 0);
});

test('the token takes precedence over a host name that a different pod has', async () => {
  const { folder } = await mockApi(pods(pod(ip, { name: hostname() })));
  writeFileSync(`${folder}/token`, boundTo('worker'));
  expect((await list()).list).toEqual([]);
});

test('an unlisted member is warned only if no pod is listed', async () => {
  const api = await mockApi(pods(pod('127.0.0.3')));
  expect((await list(true)).warning).toBeUndefined();
  api.reply = pods();
  expect((await list(true)).warning).toMatch(/Discovery lists no pods.*correct the selector/);
});

const empty = { kind: 'PodList', metadata: {}, items: [] };
const partial = /did not return a complete list of pods\. Check/;
const cutOff: Reply = (to) => to.write(JSON.stringify(empty), () => to.destroy());

function gzipped(text: string, end?: number): Reply {
  const headers = { 'content-encoding': 'gzip' };
  return (to) => to.writeHead(200, headers).end(gzipSync(text).subarray(0, end));
}

test('the pod list is requested with gzip, and decompressed', async () => {
  const { requests } = await mockApi(gzipped(JSON.stringify({ ...empty, items: [pod(ip)] })));
  expect((await list()).list).toEqual([address]);
  expect(requests[0]?.headers['accept-encoding']).toBe('gzip');
});

test.each<[string, Reply, RegExp]>([
  ['an invalid selector', json({ message: 'a\nb' }, 400), /400 \(a.+b\)\. Correct the selector/],
  ['an expired token', json({ message: `bad ${token}` }, 401), /401.*expired.*replace the pod/],
  ['a deleted pod', json({}, 401), /force-deleted, terminate its process/],
  ['a missing Role', json({}, 403), /403.*Role that allows the list verb on pods.*namespace shop/],
  ['throttling', (to) => to.writeHead(429).end('later'), /429.*FlowSchema/],
  ['a list with a status other than 200', json(empty, 206), /HTTP 206/],
  ['a redirect', (to) => to.writeHead(302, { location: '/' }).end(), /HTTP 302/],
  ['a paginated list', json({ ...empty, metadata: { continue: 'more' } }), partial],
  ['a different kind', json({ ...empty, kind: 'Status' }), partial],
  ['a response without items', json({ ...empty, items: undefined }), partial],
  ['an invalid pod', pods(pod(ip), pod('name')), partial],
  ['a non-JSON response', (to) => to.end(token), partial],
  ['a truncated response', cutOff, partial],
  ['a huge response', (to) => to.write(Buffer.alloc(33e6, ' ')), /32 MB\. Narrow the selector/],
  ['a response that is huge once decompressed', gzipped(' '.repeat(33e6)), /32 MB\. Narrow/],
  ['a truncated gzip stream', gzipped(JSON.stringify(empty), -4), partial],
  ['a hang-up', (to) => to.destroy(), /ECONNRESET.*network policy/],
])('%s is a failure with a suggested fix', async (_what, reply, words) => {
  await mockApi(reply);
  await expectFailure(words);
});

test('a request leaves no listener on the signal of its peer', async () => {
  await mockApi(pods());
  const { signal } = new AbortController();
  await openSource(source).discovery.list(false, signal);
  await expect.poll(() => getEventListeners(signal, 'abort'), { timeout: 30_000 }).toEqual([]);
});

test('an absent API server is a failure', async () => {
  (await mockApi(pods())).server.close();
  await expectFailure(/127\.0\.0\.1:\d+ is unreachable \(ECONNREFUSED\)\. Check/);
});

test.each(['authority', 'address'])('a certificate with a wrong %s gets no token', async (what) => {
  const api = await mockApi(pods(), what === 'address' ? ip : undefined);
  if (what === 'authority') api.server.setSecureContext(certificateFor('IP:127.0.0.1'));
  vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  vi.stubEnv('NODE_TLS_REJECT_UNAUTHORIZED', '0');
  await expectFailure(/untrusted certificate.*ca\.crt/);
  expect(api.requests).toEqual([]);
});

test.each(['token', 'ca.crt'])('an empty or missing %s is a failure', async (name) => {
  const path = `${(await mockApi(pods())).folder}/${name}`;
  writeFileSync(path, '');
  await expectFailure(/is empty.*automountServiceAccountToken/);
  rmSync(path);
  await expectFailure(/ENOENT.*automountServiceAccountToken/);
});

test.each([
  ['DNS:billing', 'DNS:billing', 'open'],
  ['DNS:*.billing.svc', 'DNS:*.billing.svc', 'open'],
  ['DNS:localhost,DNS:billing', 'DNS:localhost,DNS:shop', 'tls'],
  ['IP:127.0.0.2', 'IP:127.0.0.1', 'open'],
  ['IP:127.0.0.2', 'IP:127.0.0.3', 'tls'],
])('a peer with a certificate for %s dials one for %s: %s', async (here, there, result) => {
  await mockApi(pods());
  const [own, other] = [certificateFor(here), certificateFor(there)];
  const listening = openSource(source, { listen: loopback, tls: other });
  const listener = await listening.transport.listen(() => {});
  onTestFinished(() => listener.close());
  const { transport } = openSource(source, { tls: { ...own, ca: other.cert } });
  expect((await dial(transport, listener.url)).result).toBe(result);
});
