/** A port that other hosts can reach needs a secret that is too long to guess. */

import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { expect, test } from 'vitest';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { requireLongSecret } from '../../../src/peer/options/resolve-access.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { joinMesh } from '../../../src/tools/cli/run/join-mesh.ts';
import { optionsFromEnv } from '../../../src/tools/env/index.ts';
import { stubStage } from './stub-stage.ts';

const key = '5be1f0c2a7d94e38';
const secret = key.slice(1);
const voter = { id: 'a', logger: false, secret, voters: { a: '' } } as const;
const listen = { port: 7400 };
const pem = '-----BEGIN ';
const tls = { ca: pem, cert: pem, key: pem };

function check(options: PeerOptions): void {
  requireLongSecret(resolveOptions({ ...voter, ...options }));
}

function tlsServer(rejectUnauthorized: boolean): PeerOptions {
  return { listen: { server: createTlsServer({ requestCert: true, rejectUnauthorized }) }, tls };
}

test.each<[string, PeerOptions]>([
  ['all addresses', { listen }],
  ['a network address', { listen: { ...listen, host: '10.0.0.1' } }],
  ['two short secrets', { listen, secret: [secret, 'changeme'] }],
  ['TLS without client certificates', { listen, tls: { cert: pem, key: pem } }],
  ['a shared server', { listen: { server: createServer() } }],
  ['a shared server that ignores tls.ca', { listen: { server: createServer() }, tls }],
  ['a shared server that admits any certificate', tlsServer(false)],
])('a short secret is rejected with %s', (_, options) => {
  expect(() => check(options)).toThrow('fewer than 16 characters');
});

test.each<[string, PeerOptions]>([
  ['no port', {}],
  ['loopback', { listen: { ...listen, host: '127.0.0.1' } }],
  ['16 characters', { listen, secret: key }],
  ['a rotation', { listen, secret: [secret, key] }],
  ['a rotation by environment', optionsFromEnv({ ...voter, listen }, rotationOf('changeme'))],
  ['a rotation from a passphrase', optionsFromEnv({ ...voter, listen }, rotationOf('let me in'))],
  ['mTLS', { listen, tls }],
  ['a shared server with mTLS', tlsServer(true)],
  ['insecure', { listen, insecure: true }],
  ['client certificates instead of a secret', { ...tlsServer(false), secret: undefined }],
])('the secret is accepted with %s', (_, options) => {
  expect(() => check(options)).not.toThrow();
});

function rotationOf(old: string): Record<string, string> {
  return { LOCKMESH_SECRET: `${old},${key}${key}` };
}

test.each(['deployed', 'unknown'] as const)(
  'at the stage %s, the error has the danger and the fix, but not the secret',
  async (stage) => {
    stubStage(stage);
    const options = { ...voter, listen: { server: createServer() } };
    const error = await createPeer(options).catch((thrown) => thrown);
    expect(error).toMatchObject({ code: 'ERR_CONFIG', field: 'secret' });
    expect(error.message).toMatch(/16 characters.* guess.*lockmesh keygen.*OLD,NEW/);
    expect(error.message).not.toContain(secret);
  },
);

test('lockmesh run is rejected too, because it opens a port', async () => {
  stubStage('unknown');
  const options = { discover: async () => [], listen, secret };
  await expect(joinMesh(options)).rejects.toThrow('fewer than 16 characters');
});

test('a test may use a short secret', async () => {
  stubStage('development');
  await using peer = await createPeer({ ...voter, listen: { server: createServer() } });
  expect(peer.id).toBe('a');
});
