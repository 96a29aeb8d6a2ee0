/** The address lists from a DNS name and from a function, and how each source reports a failure. */

import { hostname } from 'node:os';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { sourceOf } from '../../../src/peer/options/resolve-discovery.ts';
import { nodeTimers } from '../../../src/peer/runtime/node-timers.ts';
import { checkName } from '../../../src/peer/sources/dns-name.ts';
import { openSource } from '../../../src/peer/sources/open-source.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { answerLookUps, type DnsAnswer } from './real-sources.ts';

async function list(discover: unknown): Promise<readonly string[]> {
  return (await openSource(sourceOf(discover)).discovery.list()).list;
}

/** Makes each timeout of at least `msMin` fire immediately. Shorter timeouts never fire. */
function skipWaits(msMin = 0): void {
  const { setTimeout } = nodeTimers;
  const spy = vi
    .spyOn(nodeTimers, 'setTimeout')
    .mockImplementation((end, ms = 0) => setTimeout(ms >= msMin ? end : () => {}, 0));
  onTestFinished(() => spy.mockRestore());
}

test('a source that responds immediately cannot starve the event loop', async () => {
  for (const discover of [temporaryFolder(), () => []]) {
    const turn = vi.fn();
    setImmediate(turn);
    await list(discover);
    expect(turn).toHaveBeenCalled();
  }
});

describe('a DNS name', () => {
  test.each([
    [
      ['10.0.0.1', 'fd00::1', '10.0.0.2', '10.0.0.1'],
      ['10.0.0.1:7400', '10.0.0.2:7400'],
    ],
    [
      ['FD00:0:0::1', 'fd00::1', 'fd00::2'],
      ['[fd00::1]:7400', '[fd00::2]:7400'],
    ],
  ])('with the records %j lists %j', async (records, addresses) => {
    answerLookUps(() => records);
    expect(await list('peers.test:7400')).toEqual(addresses);
  });

  test.each<[DnsAnswer, RegExp]>([
    ['ENOTFOUND', /^peers.test does not resolve \(ENOTFOUND\)\. Check the name/],
    ['EAI_AGAIN', /^the DNS lookup for peers.test failed \(EAI_AGAIN\)\. Check the DNS server/],
    [null, /^the DNS lookup for peers.test took more than 5 s\. Check the DNS server/],
  ])('with the answer %j passes the startup check, but fails to list', async (answer, message) => {
    skipWaits();
    answerLookUps(() => answer);
    await checkName({ name: 'peers.test', port: 7400 });
    vi.restoreAllMocks();
    skipWaits(5_000);
    answerLookUps(() => answer);
    await expect(list('peers.test:7400')).rejects.toThrow(message);
  });

  test.each(['127.0.1.1', '::1'])('is rejected if one of its records is %s', async (ip) => {
    answerLookUps(() => ['10.0.0.1', ip]);
    const message = expect.stringContaining(`resolves to a loopback address (${ip})`);
    await expect(list('peers.test:7400')).rejects.toMatchObject({ message });
    const created = createPeer({ discover: 'peers.test:7400', insecure: true });
    await expect(created).rejects.toMatchObject({ code: 'ERR_CONFIG', field: 'discover', message });
  });

  test.each(['', '.'])('is rejected if it is the host name, followed by %j', async (end) => {
    answerLookUps(() => 'ENOTFOUND');
    const created = createPeer({ discover: `${hostname()}${end}:7400`, insecure: true });
    await expect(created).rejects.toThrow("uses this machine's own host name");
  });
});

describe('a function', () => {
  test('lists each address once, in normalized form', async () => {
    const answer = ['10.0.0.1:080', '[::ffff:a00:1]:80', '[FD00:0::1]:7400', '[fd00::1]:7400'];
    expect(await list(() => answer)).toEqual(['10.0.0.1:80', '[fd00::1]:7400']);
    expect(await list(async () => [])).toEqual([]);
  });

  test.each<[unknown, string]>([
    [undefined, 'undefined'],
    ['10.0.0.1:7400', '"10.0.0.1:7400"'],
    [new Set(['10.0.0.1:7400']), 'an object'],
    [['10.0.0.1:7400', { ip: '10.0.0.2' }], 'an object at index 1'],
    [new Array(1), 'undefined at index 0'],
    [['ws://user:password@10.0.0.1:7400'], 'a URL at index 0'],
    ...[
      ...['10.0.0.1', '10.0.0.1:0', '10.0.0.1:65536', '10.0.0.256:1', '010.0.0.1:1', '0.0.0.0:1'],
      ...['billing:7400', 'localhost:7400', 'fd00::1:7400', '[::]:1', '[fe80::1%eth0]:1', ''],
    ].map((text): [unknown, string] => [[text], `"${text}" at index 0`]),
  ])('that returns %j fails to list', async (answer, received) => {
    await expect(list(() => answer)).rejects.toThrow(
      `the discover function returned ${received}. Return an array with one 'ip:port'`,
    );
  });

  test('may list 10,000 addresses, and no more', async () => {
    const many = Array.from({ length: 10_001 }, (_, at) => `10.0.0.1:${at + 1}`);
    expect(await list(() => many.slice(1))).toHaveLength(10_000);
    await expect(list(() => many)).rejects.toThrow('10001 addresses, but the limit is 10000');
  });

  test('that throws, rejects or hangs fails to list', async () => {
    skipWaits();
    const fail = (): never => {
      throw new Error('HTTP 403');
    };
    await expect(list(fail)).rejects.toThrow('the discover function failed (HTTP 403). Check');
    await expect(list(() => Promise.reject('no'))).rejects.toThrow('failed (no). Check');
    await expect(list(() => new Promise(() => {}))).rejects.toThrow(
      'did not return a result within 5 s',
    );
  });
});
