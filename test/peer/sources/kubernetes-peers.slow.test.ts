/**
 * Peers, the CLI and the built package with a mock Kubernetes API. The mock calls
 * `syncBuiltinESMExports`.
 */

import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createObserver } from '../../../src/tools/observer/create-observer.ts';
import { Running, run } from '../../support/command.ts';
import { eventually, soon } from '../../support/eventually.ts';
import { json, mockApi, pod, pods, type Reply } from '../../support/mock-kubernetes.ts';
import { expectNoMesh, expectOneMesh, shortLease, startWatched } from '../../support/real-peers.ts';
import { deadUrl, failureOf } from '../../support/sockets.ts';

const port = Number(new URL(await deadUrl()).port);
const discover = `kubernetes:app.kubernetes.io/name=billing:${port}`;
const [a, b, c, d] = ['127.0.0.2', '127.0.0.3', '127.0.0.4', '127.0.0.5'];
const at = (host: string) => ({
  discover,
  discoveryDelay: 0,
  lease: shortLease,
  listen: { host, port },
});
const own = { name: hostname(), port };

test.each<[string, string, Reply]>([
  ['no-list', 'a Role that allows the list verb', json({}, 403)],
  ['not-listed', 'does not match this pod', pods(pod(undefined))],
  ['not-listed', 'add containerPort', pods(pod(a, { port: 80 }))],
  ['not-listed', 'has no podIP yet', pods(pod(undefined, own))],
  ['not-listed', "this peer's container as running", pods(pod(a, { ...own, state: 'waiting' }))],
  ['not-listed', 'Remove the "listen.host"', pods(pod(b, own))],
])('a peer waits with %s, and reports "%s", until it is fixed', async (code, words, reply) => {
  const api = await mockApi(reply);
  const started = await startWatched(at(a));
  await expectNoMesh(started, code, words);
  expect(started.peer.status().discovery?.waiting?.message).toContain(words);
  const error = await failureOf(started.peer.ready({ signal: AbortSignal.timeout(1) }));
  expect(inspect(error)).toContain(words);
  await expect(started.peer.acquire('x', { timeout: 1 })).rejects.toThrow(words);
  api.reply = pods(pod(a, own));
  await started.peer.ready();
});

test('a slow API response is a failure, and its connection is closed', async () => {
  const { requests } = await mockApi((to) => to.write('{'));
  await expectNoMesh(await startWatched(at(a)), 'no-list', 'within 20 s. Check the API server');
  expect(requests[0]?.socket.destroyed).toBe(true);
});

test('an API that takes 9 s is reported, and one that takes 6 s allows a bootstrap', async () => {
  let ms = 9_000;
  await mockApi((to) => setTimeout(pods(pod(a, own)), ms, to));
  const started = await startWatched(at(a));
  await expectNoMesh(
    started,
    'not-listed',
    'To bootstrap a mesh, a peer needs a new pod list at least every 8 s',
  );
  ms = 6_000;
  await started.peer.ready();
});

test.each([
  [undefined, 'label'],
  ['option', 'option'],
])('with the option zone: %s, the zone is the %s', async (zone, expected) => {
  const metadata = { labels: { 'topology.kubernetes.io/zone': 'label' } };
  await mockApi(pods(pod(a, { ...own, metadata })));
  const { peer } = await startWatched({ ...at(a), zone });
  await peer.ready();
  expect(peer.status().discovery?.zone).toBe(expected);
});

test('a pod votes although its first list had only a Terminating pod at its address', async () => {
  const others = [pod(a, { port }), pod(b, { port })];
  const metadata = { deletionTimestamp: new Date().toISOString() };
  const api = await mockApi(pods(...others));
  await expectOneMesh([await startWatched(at(a)), await startWatched(at(b))]);
  api.reply = pods(...others, pod(c, { port, metadata }));
  const { peer } = await startWatched(at(c));
  await peer.acquire('x');
  api.reply = pods(...others, pod(c, { port }));
  await eventually(() => expect(peer.status().voters).toHaveLength(3), soon);
});

test('a voter and doctor name the pod on a dead node while the mesh works', async () => {
  const api = await mockApi(pods(pod(a, { port })));
  const voter = await startWatched(at(a));
  await voter.peer.ready();
  const mute = createServer((socket) => socket.resume().on('error', () => {}));
  await once(mute.listen(port, b), 'listening');
  onTestFinished(() => void mute.close());
  const metadata = { name: 'lost', deletionTimestamp: '2020-01-01T00:00:00Z' };
  api.reply = pods(pod(a, { port }), pod(b, { port, metadata, spec: { nodeName: 'dead' } }));
  const words = /pod lost on node dead.*taint node dead .*out-of-service/;
  await eventually(() => expect(JSON.stringify(voter.warnings)).toMatch(words), soon);
  expect((await run(['doctor', '--json', '--discover', discover], api.env)).stdout).toMatch(words);
});

test('a running pod that refuses blocks a bootstrap, and the log and doctor name it', async () => {
  const running = [pod(a, { port }), pod(b, { port })];
  const api = await mockApi(pods(...running, pod(c, { port, name: 'stuck' })));
  const [first, second] = [await startWatched(at(a)), await startWatched(at(b))];
  const words = `${c}:${port} (pod stuck)`;
  await expectNoMesh(first, 'refusing-addresses', words);
  const { stdout } = await run(['doctor', '--json', '--discover', discover], api.env);
  expect(JSON.parse(stdout).faults).toContainEqual(
    expect.objectContaining({ code: 'refusing-addresses', mend: expect.stringContaining(words) }),
  );
  api.reply = pods(...running, pod(c, { port, state: 'waiting' }));
  await expectOneMesh([first, second]);
});

test('a pod whose release omits the port can lock, stays unready, and reports why', async () => {
  const of = (name: string) => ({ ownerReferences: [{ kind: 'ReplicaSet', name }] });
  const old = pod(a, { port, metadata: of('billing-old') });
  await mockApi(pods(old, pod(b, { port: 80, metadata: of('billing-new') })));
  await (await startWatched(at(a))).peer.ready();
  const { peer, warnings } = await startWatched(at(b));
  await peer.acquire('x');
  await sleep(4 * shortLease);
  expect(peer.health().ready).toBe(false);
  expect(JSON.stringify(warnings)).toContain('Deployment billing without any pod that can vote');
});

test('a Job and lockmesh run join quietly; crashing pods block no peer or command', async () => {
  const crashing = pod(c, { port, state: 'waiting' });
  const api = await mockApi(pods(pod(a, { port }), pod(b, { port: 80 }), crashing));
  const voter = await startWatched(at(a));
  await voter.peer.ready();
  const job = await startWatched(at(b));
  await expectOneMesh([voter, job]);
  const env = { ...api.env, LOCKMESH_DISCOVER: discover, LOCKMESH_LISTEN_HOST: d };
  const ran = await run(['run', 'x', '--', 'echo', 'ran'], env);
  expect(ran).toEqual({ code: 0, stdout: 'ran\n', stderr: '' });
  expect(job.peer.status().discovery).toMatchObject({ address: null, waiting: null });
  expect([...voter.warnings, ...job.warnings]).toEqual([]);
  await job.peer.close();
  for (const command of ['status', 'doctor']) {
    expect(await run([command, '--discover', discover], api.env)).toMatchObject({ code: 0 });
  }
});

test('a pod joins a mesh with a different source, and reports its missing Role', async () => {
  await mockApi(json({}, 403));
  const ips = [a];
  const old = await startWatched({ ...at(a), discover: () => ips.map((ip) => `${ip}:${port}`) });
  await old.peer.ready();
  ips.push(b);
  const moved = await startWatched(at(b));
  await moved.peer.acquire('x');
  await eventually(
    () => expect(moved.peer.status().discovery?.waiting?.message).toMatch(/Role/),
    soon,
  );
});

test.each<[RegExp, Reply]>([
  [/RoleBinding/, json({}, 403)],
  [/containerPort/, pods()],
  [/network\s+policy/, () => {}],
])('status and doctor report %s', async (words, reply) => {
  const { env } = await mockApi(reply);
  for (const command of ['status', 'doctor']) {
    const { code, stderr, stdout } = await run([command, '--discover', discover], env);
    expect([code, stdout + stderr]).toEqual([3, expect.stringMatching(words)]);
  }
});

test('starting without a service account, or outside a pod, is rejected', async () => {
  rmSync(`${(await mockApi(pods())).folder}/namespace`);
  await expect(startWatched(at(a))).rejects.toThrow('automountServiceAccountToken');
  vi.stubEnv('KUBERNETES_SERVICE_HOST', undefined);
  const message = expect.stringMatching(/kubectl\s+exec/);
  const error = { code: 'ERR_CONFIG', field: 'discover', message };
  await expect(startWatched(at(a))).rejects.toMatchObject(error);
  await expect(createObserver({ discover })).rejects.toMatchObject(error);
  const env = { LOCKMESH_DISCOVER: discover, LOCKMESH_LISTEN_HOST: a };
  for (const args of [['status'], ['doctor'], ['run', 'x', '--', 'true']]) {
    expect((await run(args, env)).stderr).toEqual(message);
  }
});

test.each([
  ['commonjs', "const { createPeer } = require('lockmesh');"],
  ['module', "import { createPeer } from 'lockmesh';"],
])('as %s, the source loads lazily, and close() aborts its request', async (type, load) => {
  const api = await mockApi(() => child.child.stdin.end());
  const program = `${load}
    const { cache } = process.getBuiltinModule('module').createRequire(process.cwd() + '/');
    const { readFileSync } = process.getBuiltinModule('fs');
    const isLoaded = () => Object.keys(cache).some((it) => readFileSync(it).includes('"PodList"'));
    const before = isLoaded();
    createPeer(${JSON.stringify({ ...at(a), logger: false })}).then((peer) => {
      process.stdin.resume().on('end', async () => {
        await peer.close();
        console.log(before, isLoaded());
        setTimeout(() => console.log('kept alive'), 3_000).unref();
      });
    });`;
  const child: Running = new Running(
    process.execPath,
    [`--input-type=${type}`, '-e', program],
    api.env,
  );
  expect(await child.ended).toEqual({ code: 0, stdout: 'false true\n', stderr: '' });
});
