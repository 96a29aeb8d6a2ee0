/** Unusable TLS material is rejected before a peer or an observer starts. */

import { generateKeyPairSync } from 'node:crypto';
import { createServer } from 'node:https';
import { describe, expect, test, vi } from 'vitest';
import { createPeer } from '../../../src/peer/index.ts';
import { createObserver } from '../../../src/tools/observer/index.ts';
import { issueCertificate } from '../../support/issue-certificate.ts';

const [{ cert, key }, other] = [1, 2].map(() => issueCertificate({ from: 0, to: 1e12 }).tls);
const edKey = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
const voters = { a: 'wss://127.0.0.1:1' };
const listen = { host: '127.0.0.1', port: 0 };
const configError = { code: 'ERR_CONFIG', field: 'tls' };

describe.each([
  ['a swapped certificate and key', { ca: cert, cert: key, key: cert }],
  ['a truncated certificate', { ca: cert, cert: cert.slice(0, 200), key }],
  ["a different certificate's key", { cert, key: other.key }],
  ['a key of a different type', { cert, key: edKey }],
])('%s', (_, tls) => {
  test.each([
    ['a voter', { id: 'a', voters, listen }],
    ['a voter on a shared server', { id: 'a', voters, listen: { server: createServer() } }],
    ['a member', { id: 'm', voters, members: true }],
    ['a peer with discovery', { discover: () => [], listen }],
  ])('stops %s before it logs anything', async (_, options) => {
    const log = vi.fn();
    const logger = { debug: log, info: log, warn: log, error: log };
    const peer = createPeer({ ...options, logger, secret: 'only-for-a-test', tls });
    await expect(peer).rejects.toMatchObject(configError);
    expect(log).not.toHaveBeenCalled();
  });

  test('stops an observer', async () => {
    await expect(createObserver({ url: voters.a, tls })).rejects.toMatchObject(configError);
  });
});

test("a renewal still accepts Node's array forms", async () => {
  await using peer = await createPeer({ logger: false, tls: { cert, key } });
  expect(() => peer.setSecureContext({ cert: [other.cert], key: [other.key] })).not.toThrow();
});
