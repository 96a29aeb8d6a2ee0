/**
 * A discovery source detects that other instances may see a different address list. For namespaces,
 * see test/system/processes/discovery/set-ups.system.test.ts.
 */

import fs, { chmodSync, rmSync, symlinkSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { sourceOf } from '../../../src/peer/options/resolve-discovery.ts';
import { openSource } from '../../../src/peer/sources/open-source.ts';
import { privateScopeOf } from '../../../src/peer/sources/private-directory.ts';
import { eventually, soon } from '../../support/eventually.ts';
import { peerFilesIn } from '../../support/peer-files.ts';
import { expectOneMesh, foundedAt, startWatched } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { answerLookUps } from './real-sources.ts';

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

/** Returns the discovery result on a machine with these interfaces. No socket is opened. */
function answerOf(discover: unknown, { host = 'localhost', hosts = '' } = {}) {
  const ips = {
    lo: '127.0.0.1 10.0.0.9',
    eth0: '10.0.0.2 fd00::2',
    docker0: '172.17.0.1',
    eth1: '169.254.172.2',
  };
  const interfaces = Object.entries(ips).map(([name, all]) => {
    return [name, all.split(' ').map((address) => ({ address, internal: name === 'lo' }))];
  });
  vi.spyOn(os, 'networkInterfaces').mockReturnValue(Object.fromEntries(interfaces));
  vi.spyOn(fs, 'readFileSync').mockReturnValue(hosts);
  syncBuiltinESMExports();
  const { discovery } = openSource(sourceOf(discover));
  discovery.addressesOf(`ws://${host}:7400`);
  return discovery.list();
}

const words = (text: string) => expect.stringContaining(text);

test.each([
  ['10.0.0.2 10.0.0.3 10.0.0.3', 'localhost', {}],
  ['10.0.0.2 172.17.0.1', 'localhost', {}],
  ['10.0.0.2 10.0.0.2', 'localhost', { blocker: words('(10.0.0.2:7400) more than once') }],
  ['127.0.0.1 127.0.0.1', '127.0.0.1', { blocker: words('more than once') }],
  ['172.17.0.1', 'localhost', { blocker: words('set listen.host to 172.17.0.1') }],
  ['169.254.172.2', 'localhost', { blocker: words('(interface eth1)') }],
  ['10.0.0.9', 'localhost', { blocker: words('set listen.host to 10.0.0.9') }],
  ['10.0.0.9', '10.0.0.9', {}],
  ['127.0.0.1', 'localhost', { blocker: words('set listen.host to 127.0.0.1') }],
  ['127.0.0.1 10.0.0.3', 'localhost', { blocker: words('only at 127.0.0.1:7400') }],
  ['127.0.0.1 172.17.0.1', 'localhost', { blocker: words('only at 127.0.0.1:7400') }],
  ['127.0.0.1 10.0.0.2', 'localhost', {}],
  ['127.0.0.1', '127.0.0.1', {}],
])('the result when a function lists %s and the listener is on %s', async (ips, host, faults) => {
  const list = ips.split(' ').map((ip) => `${ip}:7400`);
  expect(await answerOf(() => list, { host })).toEqual({ list: [...new Set(list)], ...faults });
});

test.each([
  ['localhost', undefined, words('cannot read its network interfaces')],
  ['10.0.0.2', undefined, undefined],
  ['localhost', '10.0.0.2:7400', undefined],
])('unreadable interfaces, a listener on %s, advertise %s', async (host, advertise, blocker) => {
  vi.spyOn(os, 'networkInterfaces').mockImplementation(() => {
    throw new Error('EAFNOSUPPORT');
  });
  syncBuiltinESMExports();
  const list = ['10.0.0.2:7400'];
  const { discovery } = openSource({ kind: 'function', list: () => list }, {}, advertise);
  discovery.addressesOf(`ws://${host}:7400`);
  expect(await discovery.list()).toEqual({ list, blocker });
});

test('IPv6 records are extra addresses if there is an IPv4 record', async () => {
  answerLookUps(() => ['fd00::2', '10.0.0.3']);
  expect(await answerOf('peers.test:7400')).toEqual({
    list: ['10.0.0.3:7400'],
    extra: ['[fd00::2]:7400'],
    blocker: words('lists this peer only by its IPv6 address'),
  });
});

test.each([
  ['10.0.0.2 peers.test', ['10.0.0.2'], true],
  ['::1 localhost\r\n10.0.0.2\tweb\tPeers.Test\r\n', ['10.0.0.2'], true],
  ['10.0.0.2 web # peers.test\n10.0.0.2 a.peers.test peers.test.org', ['10.0.0.2'], false],
  ['10.0.0.2 peers.test\n10.0.0.3 peers.test', ['10.0.0.2', '10.0.0.3'], false],
])('hosts file %j with DNS answer %j blocks a bootstrap: %s', async (hosts, ips, isBlocker) => {
  answerLookUps(() => ips);
  const { blocker } = await answerOf('peers.test:7400', { hosts });
  expect(blocker).toEqual(isBlocker ? words('maps peers.test to this host') : undefined);
});

test.each([
  ['/tmp/systemd-private-1-a.service-2/tmp /tmp rw master:1 - ext4', '/tmp/locks', true],
  ['/tmp/systemd-private-1-a.service-2/tmp /tmp rw master:1 - ext4', '/tmpfiles/locks', false],
  ['/ /var/tmp rw shared:7 - tmpfs', '/var/tmp/locks', true],
  ['/ /tmp rw shared:7 master:2 - tmpfs', '/tmp/locks', false],
  ['/ /tmp rw - tmpfs x\n3 2 8:1 /srv/locks /tmp/locks rw - ext4', '/tmp/locks', false],
])('with the mount %j, %s is private: %s', (mount, path, expected) => {
  expect(privateScopeOf(path, `1 0 8:1 / / rw master:1 - ext4 x\n2 1 8:1 ${mount} x\n`, {})).toBe(
    expected ? 'service' : null,
  );
});

test.runIf(os.platform() === 'linux')('a missing socket file blocks a bootstrap', async () => {
  const base = temporaryFolder();
  symlinkSync(base, join(base, 'link'));
  const [path, samePath] = [join(base, 'locks'), join(base, 'link', 'locks')];
  const [paused, founder] = [openSource(sourceOf(path)), openSource(sourceOf(samePath))];
  onTestFinished((await paused.transport.listen(() => {})).close);
  rmSync(path, { recursive: true });
  onTestFinished((await founder.transport.listen(() => {})).close);
  expect((await founder.discovery.list()).blocker).toContain(
    'its socket file is not in that directory',
  );
  await paused.discovery.list();
  expect((await founder.discovery.list()).blocker).toBeUndefined();
});

test.runIf(process.geteuid?.() === 0)('a peer that drops root keeps its file', async () => {
  const { discovery, transport } = openSource(sourceOf(temporaryFolder()));
  onTestFinished((await transport.listen(() => {})).close);
  process.seteuid?.(65_534);
  const listing = discovery.list().finally(() => process.seteuid?.(0));
  await expect(listing).rejects.toThrow('is not accessible');
  expect(discovery.isHidden).toBe(false);
});

test('peers that cannot restore their files lose their locks, and later rejoin', async () => {
  const discover = temporaryFolder();
  const all = [await startWatched({ discover }), await startWatched({ discover })];
  const locks = await Promise.all(all.map(({ peer }) => peer.acquire(peer.id)));
  chmodSync(discover, 0o777);
  for (const file of peerFilesIn(discover)) rmSync(join(discover, file));
  await eventually(() => expect(all.map(foundedAt)).toEqual([null, null]), soon);
  expect(locks.map(({ signal }) => signal.reason?.reason)).toEqual(['restarted', 'restarted']);
  const message = words('cannot recreate its socket file');
  expect(all[0]?.warnings).toContainEqual({ type: 'restarted', message });
  chmodSync(discover, 0o700);
  await expectOneMesh(all);
});
