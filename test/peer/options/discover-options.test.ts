/** The `discover` option, and the options that interact with it. */

import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';

const drive = process.platform === 'win32' ? 'C:' : '';
const secret = 'a long secret';
const name = { discover: 'Billing-Peers:7400', secret };
const folder = { discover: `${drive}/run/billing/../billing/locks/` };
const list = (): string[] => [];
const listed = { discover: list, listen: { port: 0 }, secret };

test.each([
  [name, { kind: 'name', name: 'billing-peers', port: 7400 }, 30_000, { port: 7400 }],
  [folder, { kind: 'folder', path: resolve(`${drive}/run/billing/locks`) }, 250, null],
  [listed, { kind: 'function', list }, 30_000, { port: 0 }],
])('%j resolves with the defaults for its discovery source', (options, source, delayMs, listen) => {
  expect(resolveOptions(options)).toMatchObject({ discovery: { source, delayMs }, listen });
});

test('in single-host mode, discoveryDelay is long enough to restore a socket file', () => {
  const delayOf = (discoveryDelay: number) => {
    return resolveOptions({ ...folder, discoveryDelay }).discovery?.delayMs;
  };
  expect([0, 1_000].map(delayOf)).toEqual([250, 1_000]);
});

test.each(['/srv/my app/locks', '/srv/shop #1', '/srv/büro'])('%s is a directory', (text) => {
  const path = resolve(drive + text);
  expect(resolveOptions({ discover: path }).discovery?.source).toEqual({ kind: 'folder', path });
});

test('discoveryDelay and zone replace the defaults', () => {
  const { discovery } = resolveOptions({ ...name, discoveryDelay: 0, zone: 'eu-1a' });
  expect(discovery).toMatchObject({ delayMs: 0, zone: 'eu-1a' });
});

test.skipIf(process.platform === 'win32').each(['C:\\locks', '\\\\server\\locks'])(
  '%s is rejected outside Windows',
  (discover) => {
    const error = {
      code: 'ERR_CONFIG',
      field: 'discover',
      message: expect.stringContaining('the Windows path'),
    };
    expect(() => resolveOptions({ discover })).toThrow(expect.objectContaining(error));
  },
);

const server = { on() {}, address() {} };
const forms = 'an absolute directory path';

test.each<[object, string, string]>([
  ...[
    'locks',
    './locks',
    '~ann/locks',
    '',
    'billing:0',
    'billing:65536',
    'ws://billing:7400',
    7400,
    null,
    ['10.0.0.1:7400'],
  ].map((discover): [object, string, string] => [{ discover }, 'discover', forms]),
  ...['\r', '\n', ' ', '\u00a0', '\u200b', '\r/locks', ' /locks', ' # shared'].map(
    (end): [object, string, string] => [
      { discover: `${drive}/run/billing${end}` },
      'discover',
      'The first stray character is "',
    ],
  ),
  [{ discover: '10.96.0.12:7400' }, 'discover', 'To use fixed IP addresses, pass a function'],
  [{ ...name, voters: { a: 'ws://a:7400' } }, 'voters', 'voters are chosen automatically'],
  [{ ...name, id: 'a' }, 'id', 'each process generates its own id'],
  [{ ...name, quorum: 'unanimous' }, 'quorum', 'omitted when "discover" is set'],
  [{ ...name, replicas: 3 }, 'replicas', 'omitted when "discover" is set'],
  [{ ...name, stateFile: '/var/lib/state' }, 'stateFile', 'omitted when "discover" is set'],
  [{ ...name, members: false }, 'members', 'true or omitted'],
  [
    { ...name, listen: { port: 7401 } },
    'listen.port',
    'the same as the port in the "discover" option (7400)',
  ],
  [{ ...name, listen: { server } }, 'listen.server', 'each peer needs its own port'],
  [{ ...name, secret: undefined }, 'secret', 'would accept any client'],
  [{ ...name, discoveryDelay: -1 }, 'discoveryDelay', 'from 0 to 3,600,000'],
  [{ ...name, zone: '' }, 'zone', '1 to 256 characters'],
  [{ ...listed, listen: undefined }, 'listen', 'set when "discover" is a function'],
  [{ ...folder, listen: { port: 7400 } }, 'listen', 'socket files'],
  [{ ...folder, tls: {} }, 'tls', 'socket files'],
  [{ discoveryDelay: 0 }, 'discoveryDelay', 'used with the "discover" option'],
  [{ zone: 'a' }, 'zone', 'used with the "discover" option'],
])('%j is rejected', (options, field, words) => {
  const error = { code: 'ERR_CONFIG', field, message: expect.stringContaining(words) };
  expect(() => resolveOptions(options)).toThrow(expect.objectContaining(error));
});
