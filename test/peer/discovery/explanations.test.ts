/**
 * Each message about a wait names the address, the likely cause and the fix, and suggests nothing
 * harmful.
 */

import { expect, test } from 'vitest';
import { describeWait, type WaitContext } from '../../../src/peer/discovery/explanations.ts';
import type { Wait } from '../../../src/protocol/discovery/report.ts';
import { foundingMs, Service } from './mesh-world.ts';

const setting: WaitContext = {
  source: { kind: 'name', name: 'peers', port: 1 },
  ...{ list: ['b:1'], addresses: ['a:1'], unanswered: [], hasQuorum: false },
};
const silent = { code: 'silent-address', address: 'b:1', forMs: 5_000, detail: 'why' } as const;
const refusing = { code: 'refusing-addresses', refusing: 4, listed: 5 } as const;
const unlisted = { code: 'not-listed' } as const;

test.each([
  ['timeout', /firewall.*only if its host is powered off/, /delete|sidecar/],
  ['no-route', /firewall/, /delete|sidecar/],
  ['refused-after-timeout', /firewall.*do not restart.*start it again/, /remove/i],
  ['closed', /sidecar/, /is (powered )?off/],
  ['other-service', /proxy/, /is (powered )?off/],
  ['secret', /secret.*Either side/, /unresponsive|remove|restart/i],
  ['mesh', /"mesh" and "discover".*Either side/, /unresponsive|remove|restart/i],
  ['tls', /"tls" option/, /remove/i],
  ['version', /Upgrade/, /remove/i],
  [undefined, /Check the log/, /remove/i],
])('an unresponsive address with the cause %s gets a suitable fix', (cause, advice, harm) => {
  const text = describeWait({ ...silent, cause }, setting);
  expect(text).toMatch(/b:1 .*\(why\)/);
  expect(text).toMatch(advice);
  expect(text).not.toMatch(harm);
});

test.each<[Wait, Partial<WaitContext>, RegExp]>([
  [{ ...refusing, addresses: ['b:1', 'c:1', 'd:1'] }, {}, /d:1 and 1 more\..*firewall.*job/],
  [refusing, {}, /refused the connection\. If/],
  [{ ...silent, address: 'a:1' }, {}, /a:1 \(this peer\) has been unresponsive/],
  [unlisted, {}, /headless.*set the "advertise" option/],
  [unlisted, { list: ['[fd00::1]:1'] }, /only IPv6.*listen\.host/],
  [unlisted, { addresses: ['[fd00::1]:1'] }, /only IPv4.*listen\.host/],
  [unlisted, { advertise: 'a:1' }, /\(a:1\)\. Set the "advertise" option/],
  [
    { ...unlisted, twin: { id: 'b', address: 'a:1' } },
    {},
    /\(a:1\) is also advertised by, or routed to, another peer \(b\).*own address/,
  ],
  [{ ...unlisted, obstacle: 'why' }, { addresses: [], hasQuorum: true }, /cannot vote: why/],
  [{ code: 'discovery-delay', leftMs: 1 }, {}, /discovery lists b:1 but not this peer/],
])('the message for %j with %j explains the wait', (wait, more, words) => {
  expect(describeWait(wait, { ...setting, ...more })).toMatch(words);
});

test('in Kubernetes, the message for a refusal names the pod, and does not say to start it', () => {
  const source = { kind: 'kubernetes', selector: 'app=a', port: 1 } as const;
  const pods = [{ name: 'billing-b', addresses: ['b:1'], container: 'running' }] as const;
  const wait = { ...refusing, refusing: 2, addresses: ['b:1', 'c:1'] };
  const text = describeWait(wait, { ...setting, source, pods });
  expect(text).toMatch(/2 of 5 .*: b:1 \(pod billing-b\), c:1\. .*starts its peer.*network policy/);
  expect(text).not.toMatch(/start them/);
});

test('the log names the addresses that still refuse once a named one is gone', async () => {
  const service = new Service();
  for (const id of 'bcdefg') service.listed.add(id);
  await service.start('a');
  await service.world.advance(foundingMs);
  const own = () => service.warnings.filter(({ type }) => type === 'refusing-addresses');
  expect(own().map(({ message }) => message)).toEqual([expect.stringContaining('6 of 7')]);
  const [, first = ''] = /connection: (\w):/.exec(own()[0]?.message ?? '') ?? [];
  service.listed.delete(first);
  await service.world.advance(60_000);
  expect(own()).toHaveLength(2);
  expect(own()[1]?.message).not.toContain(`${first}:7400`);
});

test('the first warning names an address that has not responded yet', async () => {
  const service = new Service();
  service.listed.add('b');
  service.world.network.silence('a', 'b');
  await service.start('a');
  await service.world.advance(foundingMs);
  expect(service.warnings[0]?.message).toMatch('no peer has responded at b:7400');
});

test('a new warning is emitted when the cause of the same wait changes', async () => {
  const service = new Service();
  await service.form('a');
  await service.start('b', { secret: 'another secret' });
  await service.world.advance(foundingMs);
  service.world.network.silence('b', 'a');
  await service.world.advance(2 * foundingMs);
  expect(service.warnings.filter(({ type }) => type === 'silent-address')).toMatchObject([
    { message: expect.stringContaining('secret') },
    { message: expect.stringContaining('firewall') },
  ]);
});

test.each([
  ['cut', /a1 at a:7400 \([^)]*refused.*b2 at b:7400 \([^)]*refused/i],
  ['silence', /a1 at a:7400 \([^)]*\d+ ms.*b2 at b:7400 \([^)]*\d+ ms/],
] as const)(
  "a locked-out peer's errors name each unreachable voter and the fault (%s)",
  async (fault, words) => {
    const service = new Service();
    await service.form('a', 'b', 'c');
    service.world.network[fault]('d', 'a', 'b');
    const d = await service.start('d');
    const failure = d.acquire('x', { timeout: 12_000 }).catch(String);
    expect(await service.world.run(failure, 12_100)).toMatch(words);
    expect(await failure).not.toContain('c:7400');
    expect(await service.world.run(d.tryAcquire('x').catch(String), 3_000)).toMatch(words);
  },
);
