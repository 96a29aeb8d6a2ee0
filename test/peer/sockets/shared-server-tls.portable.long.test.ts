/** On a shared server without a secret, only certificates issued by `tls.ca` are admitted. */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer as createPlainServer } from 'node:http';
import { createServer, type ServerOptions } from 'node:https';
import { describe, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { warningsOf } from '../../support/waiting.ts';

/** `issue.sh`, next to the certificates, shows which CA signed each one. */
function stored(name: string) {
  const pem = readFileSync(`test/support/certificates/chains/${name}.pem`, 'utf8');
  const start = pem.indexOf('-----BEGIN CERTIFICATE');
  return { cert: pem.slice(start), key: pem.slice(0, start) };
}

const mesh = stored('mesh');
const shop = stored('shop');
const twin = stored('mesh2');
const team = stored('team');
const own = stored('own');
const customer = stored('customer');
const chain = ({ cert, key }: typeof own, next: typeof own) => ({ cert: cert + next.cert, key });
const tls = { ca: mesh.cert, ...own };

const clients = {
  'of the mesh': own,
  'of an intermediate authority': chain(stored('of-team'), team),
  none: {},
  'of another authority': customer,
  'of another authority, with that of the mesh appended': chain(customer, mesh),
  'of an authority with the same name': stored('of-twin'),
  'signed by itself': twin,
  'signed by a certificate that is no authority': chain(stored('of-own'), own),
  'for servers only': stored('web'),
};

async function serve(ofServer: ServerOptions, options: PeerOptions = {}) {
  const server = createServer({ ...own, ...ofServer });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const peer = await createPeer({ listen: { server }, logger: false, tls, ...options });
  onTestFinished(() => peer.close());
  const admits = (client: object) => {
    const socket = new WebSocket(peer.url ?? '', { ca: mesh.cert, ...client });
    return new Promise((resolve) => {
      socket.on('open', () => resolve(true)).on('error', () => resolve(false));
    }).finally(() => socket.terminate());
  };
  return { admits, peer, server };
}

const asks = { requestCert: true, rejectUnauthorized: false };

test.each<[string, ServerOptions]>([
  ['trusts only the mesh', { requestCert: true, ca: mesh.cert }],
  ['also trusts others', { requestCert: true, ca: [shop.cert, mesh.cert] }],
  ['trusts only others, and accepts all clients', { ...asks, ca: shop.cert }],
  ['has no ca, and TLS 1.2', { ...asks, maxVersion: 'TLSv1.2' }],
])('on a server that %s, a peer admits the certificates of its mesh', async (_, ofServer) => {
  const { admits } = await serve(ofServer);
  const admitted = [];
  for (const [what, client] of Object.entries(clients)) {
    if (await admits(client)) admitted.push(what);
  }
  expect(admitted).toEqual(['of the mesh', 'of an intermediate authority']);
});

const unit = stored('unit');
const unordered = chain(chain(stored('of-unit'), team), unit);

test('if the server trusts only the mesh CA, every chain it accepts is admitted', async () => {
  const { admits } = await serve({ ...asks, ca: mesh.cert });
  expect([await admits(unordered), await admits(customer)]).toEqual([true, false]);
});

test('the CA for a different server name admits no client', async () => {
  const { admits, server } = await serve({ requestCert: true, ca: mesh.cert });
  server.addContext('shop.test', { ...own, ca: [shop.cert, mesh.cert] });
  const byName = { servername: 'shop.test', checkServerIdentity() {} };
  expect(await admits({ ...own, ...byName })).toBe(true);
  expect(await admits({ ...customer, ...byName })).toBe(false);
});

test('a peer warns when it refuses a client', async () => {
  const { admits, peer } = await serve(asks);
  const warnings = warningsOf(peer);
  await admits(customer);
  const message = expect.stringContaining('be issued by a CA in tls.ca');
  expect(warnings).toMatchObject([{ type: 'refused', message }]);
});

test('setSecureContext replaces the CAs, and cannot disable the check', async () => {
  const { admits, peer } = await serve(asks);
  peer.setSecureContext({ ...own, ca: Buffer.from(twin.cert + shop.cert) });
  peer.setSecureContext(own);
  expect([await admits(customer), await admits(own)]).toEqual([true, false]);
});

describe('a server that does not request client certificates', () => {
  test('is rejected with a suggested fix', async () => {
    for (const server of [createServer(tls), createPlainServer()]) {
      await expect(createPeer({ listen: { server }, tls })).rejects.toMatchObject({
        field: 'listen.server',
        message: expect.stringContaining('requestCert: true'),
      });
    }
  });

  test.each([{ secret: 'only-for-a-test' }, { insecure: true }])('works with %o', async (more) => {
    expect(await (await serve({}, more)).admits({})).toBe(true);
  });
});
