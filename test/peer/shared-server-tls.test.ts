/** `tls.ca` cannot make the application's server ask for client certificates. */

import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { expect, test, vi } from 'vitest';
import { createPeer } from '../../src/peer/create-peer.ts';

const cert = readFileSync(new URL('certificates/cert.pem', import.meta.url));
const key = readFileSync(new URL('certificates/key.pem', import.meta.url));
const tls = { ca: cert, cert, key };

test.each([
  [{}, {}, 1],
  [{ requestCert: true, rejectUnauthorized: false }, {}, 1],
  [{ requestCert: true, ca: undefined }, {}, 1],
  [{ requestCert: true }, {}, 0],
  [{}, { secret: 'only-for-a-test' }, 0],
  [{}, { insecure: true }, 0],
])('on a server with %o, a peer with %o logs %i errors', async (ofServer, options, count) => {
  const logger = { debug() {}, info() {}, warn() {}, error: vi.fn() };
  const server = createServer({ ...tls, ...ofServer });
  const peer = await createPeer({ listen: { server }, logger, tls, ...options });
  await peer.close();
  const line = [expect.anything(), expect.stringContaining('Any client of listen.server')];
  expect(logger.error.mock.calls).toEqual(Array(count).fill(line));
});
