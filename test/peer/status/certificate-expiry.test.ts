/** A peer warns before a certificate that it presents expires, unless it is renewed on time. */

import { createServer as createPlainServer } from 'node:http';
import { createServer } from 'node:https';
import { describe, expect, onTestFinished, test } from 'vitest';
import { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import type { Collector } from '../../../src/peer/runtime/runtime.ts';
import {
  WebSocketTransport,
  type WebSocketTransportOptions,
} from '../../../src/peer/sockets/websocket-transport.ts';
import { issueCertificate } from '../../support/issue-certificate.ts';
import { World } from '../../support/world.ts';

const hour = 3_600_000;
const day = 24 * hour;
const start = new World().wallAtZero;
const listen = { port: 7400 };
const days = (from: number, to: number) => ({ from: start + from * day, to: start + to * day });
const expiring = issueCertificate(days(-80, 10)).tls;
const fresh = issueCertificate(days(0, 90)).tls;

/** A standalone peer on a manual clock. Its transport has real certificates, but no sockets. */
async function open(access: WebSocketTransportOptions) {
  const world = new World();
  const repeated = new Set<() => void>();
  const collector: Collector = {
    watch: (target) => () => target,
    repeat(_ms, callback) {
      repeated.add(callback);
      return { cancel: () => repeated.delete(callback) };
    },
  };
  const peer = await MeshPeer.open(resolveOptions({ logger: false, tls: access.tls }), {
    ...world.runtime('local', { collector }),
    transport: new WebSocketTransport(access),
  });
  onTestFinished(() => peer.close());
  const warnings: string[] = [];
  peer.on('warning', ({ type, message }) => {
    if (type === 'certificate-expiry') warnings.push(message);
  });
  /** Returns the new warnings, `ms` after the start. */
  const warningsAt = async (ms: number): Promise<readonly string[]> => {
    world.stall(Math.max(0, ms - world.now));
    for (const callback of repeated) callback();
    await world.settle();
    return warnings.splice(0);
  };
  await world.settle();
  return { peer, repeated, warnings, warningsAt, world };
}

const one = (text: string) => [expect.stringContaining(text)];

test('a long-running peer warns two weeks ahead, then daily, and at the expiry', async () => {
  const { warningsAt } = await open({ listen, tls: fresh });
  expect(await warningsAt(76 * day - hour)).toEqual([]);
  expect(await warningsAt(76 * day)).toEqual(one('tls.cert expires at 2026-04-01T00:00:00'));
  expect(await warningsAt(77 * day - hour)).toEqual([]);
  expect(await warningsAt(77 * day)).toEqual(one('peer.setSecureContext()'));
  expect(await warningsAt(90 * day - hour)).toEqual(one('expires at'));
  expect(await warningsAt(90 * day + hour)).toEqual(one('expired at'));
});

test('a peer warns at startup, and stops only after a successful renewal', async () => {
  const { peer, warnings, warningsAt } = await open({ listen, tls: expiring });
  expect(warnings.splice(0)).toEqual(one('2026-01-11'));
  expect(() => peer.setSecureContext({ ...expiring, cert: fresh.cert })).toThrow();
  expect(await warningsAt(2 * day)).toEqual(one('2026-01-11'));
  peer.setSecureContext(fresh);
  expect(await warningsAt(20 * day)).toEqual([]);
});

test.each([
  [1, 0.5],
  [24, 0.67],
  [24, 0.8],
  [24, 0.93],
  [160, 0.67],
  [30 * 24, 0.93],
  [45 * 24, 0.67],
  [83 * 24, 0.93],
  [90 * 24, 0.67],
  [365 * 24, 0.93],
])('a %d h certificate warns only if its renewal after %d of that fails', async (hours, part) => {
  const lifetime = hours * hour;
  const issueAt = (ms: number) => issueCertificate({ from: start + ms, to: start + ms + lifetime });
  const { peer, warningsAt } = await open({ listen, tls: issueAt(0).tls });
  for (const renewal of [1, 2, 3]) {
    expect(await warningsAt(renewal * part * lifetime)).toEqual([]);
    peer.setSecureContext(issueAt(renewal * part * lifetime).tls);
  }
  expect(await warningsAt((3 * part + 0.97) * lifetime)).toEqual(one('expires at'));
});

test('only TLS adds a timer, which keeps no process alive and stops on close', async () => {
  const plain = await open({ listen });
  const shared = await open({ listen: { server: createPlainServer(), path: '/' } });
  const secure = await open({ listen, tls: fresh });
  expect(shared.repeated.size).toBe(plain.repeated.size);
  expect(secure.repeated.size).toBe(plain.repeated.size + 1);
  expect(secure.world.timers.size).toBe(plain.world.timers.size);
  await secure.peer.close();
  expect(secure.repeated.size).toBe(0);
});

test('a peer that only dials warns of its certificate only with mTLS', async () => {
  expect((await open({ tls: expiring })).warnings).toEqual([]);
  expect((await open({ tls: { ...expiring, ca: fresh.cert } })).warnings).toEqual(one('tls.cert'));
});

test('an unreadable certificate has no expiry', async () => {
  const tls = { ...expiring, cert: expiring.cert.replace('MII', 'AAA') };
  expect((await open({ listen, tls })).warnings).toEqual([]);
});

describe('a CA certificate', () => {
  const root = issueCertificate({ name: 'root', ...days(-900, 10) });
  const renewed = issueCertificate({ ...root, ...days(-1, 900) });
  const twin = issueCertificate({ name: 'root', ...days(-1, 900) });
  const stale = issueCertificate({ ...root, ...days(-900, -200) });
  const { tls } = issueCertificate({ issuer: root, ...days(-100, 200) });
  const justIssued = issueCertificate({ issuer: root, ...days(-1, 89) }).tls;
  const shortLived = issueCertificate({ issuer: root, ...days(0, 1) }).tls;

  test.each([
    ['is in tls.ca', { ...tls, ca: root.tls.cert }],
    ['has just issued a new certificate', { ...justIssued, ca: root.tls.cert }],
    ['is in the chain', { ...tls, cert: Buffer.from(tls.cert + root.tls.cert) }],
    ['has a successor with a different key', { ...tls, ca: [twin.tls.cert, root.tls.cert] }],
  ])('that expires first is named if it %s', async (_, tls) => {
    const { warnings } = await open({ listen, tls });
    expect(warnings).toEqual([expect.stringMatching(/"CN=root".* expires at 2026-01-11/)]);
  });

  test.each([
    ['has been renewed', { ...tls, ca: [root.tls.cert, renewed.tls.cert] }],
    ["has not issued the peer's certificate", { ...fresh, ca: root.tls.cert }],
    ['outlasts a short-lived certificate', { ...shortLived, ca: root.tls.cert }],
    ['is a leftover in the chain', { ...tls, cert: tls.cert + stale.tls.cert }],
  ])('causes no warning if it %s', async (_, tls) => {
    expect((await open({ listen, tls })).warnings).toEqual([]);
  });
});

describe('on a shared server', () => {
  test.each([
    ['without the tls option', {}],
    ['if tls.cert is never requested', { tls: { ...expiring, ca: expiring.cert } }],
  ])("renewing the server's certificate is enough %s", async (_, access) => {
    const server = createServer(expiring);
    const { warningsAt } = await open({ listen: { server, path: '/' }, ...access });
    expect(await warningsAt(0)).toEqual(one('server.setSecureContext()'));
    server.setSecureContext(fresh);
    expect(await warningsAt(20 * day)).toEqual([]);
    expect(await warningsAt(80 * day)).toEqual(one('listen.server expires at 2026-04-01'));
  });

  test('mTLS also requires renewing the client certificate', async () => {
    const server = createServer({ ...fresh, requestCert: true });
    const { warnings } = await open({ listen: { server, path: '/' }, tls: expiring });
    expect(warnings).toEqual(one('tls.cert'));
  });

  test('the default certificate is ignored if the server chooses by name (SNI)', async () => {
    const withContext = createServer(expiring);
    withContext.addContext('billing.test', fresh);
    for (const server of [withContext, createServer({ ...expiring, SNICallback() {} })]) {
      expect((await open({ listen: { server, path: '/' } })).warnings).toEqual([]);
    }
  });
});
