/** A rejected client certificate and a missing secret are diagnosed over real sockets. */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type ServerOptions } from 'node:https';
import type { AddressInfo } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createPeer, type PeerOptions } from '../../../../src/peer/index.ts';
import { WebSocketTransport } from '../../../../src/peer/sockets/websocket-transport.ts';
import { observing, withSetup } from '../../../../src/tools/cli/connect.ts';
import { createObserver, observePeer } from '../../../../src/tools/observer/index.ts';
import { findingsOf } from '../../../../src/tools/report/findings.ts';
import { freePorts } from '../../../support/free-ports.ts';

const host = '127.0.0.1';
const timeout = 20_000;
const secret = 'the secret of this test';
const pathOf = (name: string): string => `test/support/certificates/${name}.pem`;
const read = (name: string): string => readFileSync(pathOf(name), 'utf8');
const ca = [read('cert'), read('server-cert')];
const good = { ca, cert: read('cert'), key: read('key') };
const forServers = { ca, cert: read('server-cert'), key: read('server-key') };

async function start(options: PeerOptions) {
  const listen = { host, port: 0 };
  const peer = await createPeer({ id: 'a', voters: { a: '' }, listen, logger: false, ...options });
  onTestFinished(() => peer.close());
  const warnings: string[] = [];
  peer.on('warning', ({ message }) => warnings.push(message));
  return { peer, url: peer.url ?? '', log: () => warnings.join('\n') };
}

async function serve(options: ServerOptions) {
  const server = createServer({ ...good, ...options });
  await once(server.listen(0, host), 'listening');
  onTestFinished(() => void server.close());
  return { server, url: `wss://${host}:${(server.address() as AddressInfo).port}` };
}

/** Three voters. The options of c differ. */
async function threeVoters(usual: PeerOptions, ofC: PeerOptions) {
  const ports = await freePorts(3);
  const urlOf = (at: number) => `${usual.tls ? 'wss' : 'ws'}://${host}:${ports[at]}`;
  const voters = { a: urlOf(0), b: urlOf(1), c: urlOf(2) };
  const open = (id: string, at: number, options: PeerOptions) => {
    return start({ id, voters, listen: { host, port: Number(ports[at]) }, ...options });
  };
  const [a] = await Promise.all([open('a', 0, usual), open('b', 1, usual)]);
  const c = await open('c', 2, ofC);
  const faults = async () => findingsOf(await observePeer(a.peer).report({ probe: true }));
  return { a, c, faults };
}

/** The failure cause of a dial that trusts the server but has no client certificate. */
function causeWithoutCertificate(url: string): Promise<unknown> {
  const connection = new WebSocketTransport({ tls: { ca, cert: '', key: '' } }).dial(url);
  return new Promise((resolve) => {
    connection.attach({ onOpen() {}, onMessage() {}, onClose: (...end) => resolve(end[2]) });
  });
}

describe.each(['TLSv1.2', 'TLSv1.3'] as const)('on a shared server with %s', (maxVersion) => {
  test.each([
    ['is for servers only', ca],
    ['has an unknown CA', good.cert],
  ])('an observer reports that its certificate was rejected if it %s', async (_, trusted) => {
    const { server, url } = await serve({ maxVersion, requestCert: true, ca: trusted });
    await start({ listen: { server, path: '/' }, secret });
    await expect(createObserver({ url, secret, timeout, tls: forServers })).rejects.toMatchObject({
      fault: 'tls',
      facts: { clientCertificate: 'refused' },
      advice: expect.stringContaining('tls.cert'),
    });
    await (await createObserver({ url, secret, timeout, tls: good })).close();
  });

  test('a dial reports that a client certificate is required', async () => {
    const { url } = await serve({ maxVersion, requestCert: true });
    expect(await causeWithoutCertificate(url)).toMatchObject({ clientCertificate: 'missing' });
  });

  test('a hang-up is not blamed on a certificate that the server did not request', async () => {
    const { server, url } = await serve({ maxVersion });
    server.on('upgrade', (_request, socket) => socket.destroy());
    const observing = createObserver({ url, timeout, tls: good });
    await expect(observing).rejects.toMatchObject({ fault: 'closed' });
  });

  test('the client certificate is not blamed if the server is not trusted', async () => {
    const { url } = await serve({ maxVersion, requestCert: true });
    const tls = { ...good, ca: forServers.cert };
    const error = await createObserver({ url, timeout, tls }).catch((thrown) => thrown);
    expect([error.fault, error.facts.clientCertificate]).toEqual(['tls', undefined]);
  });
});

test('doctor and the logs on both sides report a rejected voter certificate', async () => {
  const { a, c, faults } = await threeVoters({ tls: good }, { tls: forServers });
  const what = 'The client certificate of c was rejected by a and b.';
  await expect.poll(faults, { timeout }).toMatchObject([{ code: 'certificate', peer: 'c', what }]);
  expect(a.log()).toMatch(
    /Refused a connection from 127\.0\.0\.1:\d+: the client certificate .* \(INVALID_PURPOSE/,
  );
  await expect
    .poll(c.log, { timeout })
    .toMatch(/This peer was refused by .* client certificate \(tls\)/);
});

test('a peer logs a client without a certificate', async () => {
  const { url, log } = await start({ tls: good });
  await causeWithoutCertificate(url);
  await expect
    .poll(log, { timeout })
    .toMatch(/Refused a connection from 127\.0\.0\.1:\d+: the client sent no cert/);
});

test('a command names the flags for a rejected certificate, even if one URL is dead', async () => {
  const { url } = await start({ tls: good });
  const files = { tlsCertFile: pathOf('server-cert'), tlsKeyFile: pathOf('server-key') };
  const urls = [`wss://${host}:${await freePorts(1)}`, url];
  const flags = { url: urls.join(), timeout, tlsCaFile: pathOf('cert'), ...files };
  await expect(withSetup(flags, (setup) => observing(setup, async () => {}))).rejects.toMatchObject(
    {
      code: 'refused',
      message: expect.stringMatching(/client certificate\.$/),
      fix: expect.stringContaining('--tls-cert-file'),
    },
  );
});

test.each([
  [secret, undefined, 'a uses a secret, but none is set on this side.', 'Set LOCKMESH_SECRET'],
  [
    undefined,
    secret,
    'a does not use a secret, but one is set on this side.',
    'remove LOCKMESH_SECRET',
  ],
  [secret, `${secret}!`, 'a uses a different secret.', 'Set LOCKMESH_SECRET'],
])('a command reports which side has no secret: %s, %s', async (ofPeer, own, what, fix) => {
  const { url } = await start({ secret: ofPeer });
  const flags = { url, timeout, ...(own && { secret: own }) };
  await expect(withSetup(flags, (setup) => observing(setup, async () => {}))).rejects.toMatchObject(
    {
      message: `Cannot query ${url}: ${what}`,
      fix: expect.stringContaining(fix),
    },
  );
});

test.each([
  [{ secret }, {}, 'c has no secret, unlike a and b.', 'c'],
  [{}, { secret }, 'c has a secret, unlike a and b.', 'a'],
] as const)('doctor names the voters without a secret: %j, %j', async (usual, ofC, what, bare) => {
  const mesh = await threeVoters(usual, ofC);
  const fault = expect.objectContaining({ code: 'secret', peer: 'c', what });
  await expect.poll(mesh.faults, { timeout }).toContainEqual(fault);
  await expect
    .poll(mesh[bare].log, { timeout })
    .toContain('uses a secret, but none is set on this side');
});
