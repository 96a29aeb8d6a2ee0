/** The CLI finds the voters through the same environment variables as a peer. */

import { resolve } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { readAccess } from '../../../src/tools/cli/access.ts';

afterEach(() => vi.unstubAllEnvs());

const locks = resolve('/run/pay');
const set = { STATEFULSET_NAME: 'pay', STATEFULSET_SERVICE: 'peers', STATEFULSET_SIZE: '2' };
const tls = {
  TLS_CERT_FILE: 'test/support/certificates/cert.pem',
  TLS_KEY_FILE: 'test/support/certificates/key.pem',
};

test.each<[Record<string, string>, string]>([
  [{ ID: 'web-x7' }, 'ws://pay-0.peers:7400 ws://pay-1.peers:7400'],
  [{ ID: 'pay-1', LISTEN_PORT: '81' }, 'ws://127.0.0.1:81 ws://pay-0.peers:81 ws://pay-1.peers:81'],
  [{ ID: 'pay-1', ...tls }, 'wss://pay-0.peers:7400 wss://pay-1.peers:7400'],
  [{ URL: 'ws://a, ws://b' }, 'ws://a ws://b'],
  [{ VOTERS: 'a=ws://a' }, 'ws://a'],
])('in a pod with %j, a command tries %s', (env, urls) => {
  for (const [name, text] of Object.entries({ ...set, ...env })) {
    vi.stubEnv(`LOCKMESH_${name}`, text);
  }
  expect(readAccess({ timeout: 1 }).urls.join(' ')).toBe(urls);
});

test.each<[Record<string, string>, object, string | undefined]>([
  [{ DISCOVER: 'pay:7400' }, {}, 'pay:7400'],
  [{ DISCOVER: 'pay:7400' }, { discover: locks }, locks],
  [{ DISCOVER: 'pay:7400' }, { url: 'ws://a' }, undefined],
  [{ DISCOVER: 'pay:7400', URL: 'ws://a' }, {}, undefined],
  [{ URL: 'ws://a' }, { discover: locks }, locks],
])('with %j and the flags %j, a command uses the discovery source %s', (env, flags, discover) => {
  for (const [name, text] of Object.entries(env)) vi.stubEnv(`LOCKMESH_${name}`, text);
  const urls = discover === undefined ? ['ws://a'] : [];
  expect(readAccess({ timeout: 1, ...flags })).toMatchObject({ discover, urls });
});

test.each([
  [{ discover: 'pay' }, 'Check --discover: the value must be a DNS name with a port'],
  [{ discover: '10.0.0.1:7400' }, 'To connect to a single address, use --url'],
  [{ discover: locks, url: 'ws://a' }, '--discover and --url cannot be used together'],
])('a command rejects the flags %j', (flags, message) => {
  expect(() => readAccess({ timeout: 1, ...flags })).toThrow(message);
});

test('a command rejects an environment variable with a malformed name', () => {
  vi.stubEnv('\uFEFFLOCKMESH_URL', 'ws://a');
  expect(() => readAccess({ timeout: 1 })).toThrow(
    'Check LOCKMESH_URL: the name is preceded by a byte-order',
  );
});
