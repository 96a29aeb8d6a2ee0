/** An observer with `discover` finds a peer with a quorum, and switches when that peer closes. */

import { expect, onTestFinished, test } from 'vitest';
import { createObserver, type DiscoverObserverOptions } from '../../../src/tools/observer/index.ts';
import { eventually } from '../../support/eventually.ts';
import { Service, secret, startPeer } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

async function observe(options: DiscoverObserverOptions) {
  const observer = await createObserver(options);
  onTestFinished(() => observer.close());
  return observer;
}

test('it follows a mesh while each instance is replaced', async () => {
  const discover = temporaryFolder();
  const old = await startPeer({ discover });
  await old.ready();
  const observer = await observe({ discover });
  expect((await observer.report()).from).toBe(old.id);
  const next = await startPeer({ discover });
  await next.acquire('x');
  await old.close();
  expect((await observer.locks()).locks).toMatchObject([{ holders: [{ peer: next.id }] }]);
  await observer.close();
  await expect(observer.report()).rejects.toMatchObject({ code: 'closed' });
});

test('it skips dead addresses and a peer without a mesh, without waiting for them', async () => {
  const [lost, service] = [new Service(), new Service()];
  await lost.addSilent();
  await lost.addPort();
  await lost.start();
  const [peer] = await service.startSettled(1);
  const discover = () => [...lost.list, ...service.list];
  const observer = await observe({ discover, secret, timeout: 3_600_000 });
  expect((await observer.report()).from).toBe(peer?.id);
});

test('a peer without a mesh reports what it waits for, and reports no lock as free', async () => {
  const service = new Service();
  const peer = await service.start({ discoveryDelay: 60_000 });
  const observer = await observe({ discover: service.discover, secret });
  const { mesh, peers } = await observer.report();
  expect(mesh.voters).toEqual([]);
  expect(peers[0]?.report?.status.discovery).toMatchObject({ foundedAt: null, waiting: {} });
  expect(await observer.locks({ name: 'x' })).toMatchObject({ unanswered: [peer.id] });
  expect(await observer.steal('x')).toMatchObject({ outcome: 'failed' });
});

test.each<[string, object, string]>([
  ['an empty list', { discover: () => [] }, 'discovery found no instances'],
  ['an invalid address', { discover: () => ['billing'] }, 'returned "billing" at index 0'],
  [
    'a discovery function that hangs',
    { discover: () => new Promise(() => {}), timeout: 1 },
    'did not return any addresses within 1 ms',
  ],
  ['a missing directory', { discover: '/no/such/folder' }, 'does not exist'],
  ['a relative path', { discover: 'locks' }, 'Cannot create observer: discover must be'],
  ['url together with discover', { discover: '/run/a', url: 'ws://a' }, 'url must be omitted'],
])('it rejects %s', async (_, options, message) => {
  await expect(createObserver(options as DiscoverObserverOptions)).rejects.toThrow(message);
});

test('it reports why no address responds', async () => {
  const service = new Service();
  await service.addPort();
  const { discover } = service;
  await expect(createObserver({ discover })).rejects.toMatchObject({ fault: 'connection-refused' });
  await service.start();
  await expect(createObserver({ discover })).rejects.toMatchObject({ code: 'secret' });
});

test('after a steal fails without a quorum, it queries a different peer', async () => {
  const [lost, service] = [new Service(), new Service()];
  const ports = { a: await lost.addPort(), b: await lost.addPort() };
  const voters = { a: `ws://127.0.0.1:${ports.a}`, b: `ws://127.0.0.1:${ports.b}` };
  const start = (id: 'a' | 'b') => {
    const listen = { host: '127.0.0.1', port: ports[id] };
    return startPeer({ id, voters, listen, secret, allowSteal: true });
  };
  const [a, b] = await Promise.all([start('a'), start('b')]);
  await a.ready();
  const discover = () => [`127.0.0.1:${ports.a}`, ...service.list];
  const observer = await observe({ discover, secret });
  await service.startSettled(1, { allowSteal: true });
  await b.close();
  await eventually(() => expect(a.status().state).toBe('unready'));
  expect((await observer.steal('x')).outcome).toBe('failed');
  expect((await observer.steal('x')).outcome).toBe('free');
});
