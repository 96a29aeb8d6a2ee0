/**
 * The port that is used when the discovery source is a DNS name or a function, tested without a
 * peer.
 */

import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import type { Source } from '../../../src/peer/options/resolve-discovery.ts';
import type { WebSocketTransportOptions } from '../../../src/peer/sockets/websocket-transport.ts';
import { openSource } from '../../../src/peer/sources/open-source.ts';
import { OwnAddresses } from '../../../src/peer/sources/own-addresses.ts';
import { loopback } from '../../support/sockets.ts';
import { dial } from './real-sources.ts';

const source: Source = { kind: 'function', list: () => [] };

async function listen(options: WebSocketTransportOptions) {
  const { discovery, transport } = openSource(source, options);
  const listener = await transport.listen(() => {});
  onTestFinished(() => listener.close());
  const { url } = listener;
  return { addresses: discovery.addressesOf(url), listener, port: Number(new URL(url).port) };
}

test.each(['127.0.0.1', 'localhost'])('a listener on %s has one address', async (host) => {
  const { addresses, port } = await listen({ listen: { host, port: 0 } });
  expect(addresses).toEqual([`127.0.0.1:${port}`]);
});

test('a wildcard listener has the addresses of the interfaces, with its port', () => {
  const ownAddresses = (url: string, host?: string) => new OwnAddresses(host).update(url);
  const addresses = ownAddresses('ws://localhost:80', undefined);
  expect(addresses).toContain('127.0.0.1:80');
  const v4 = addresses.filter((address) => !address.startsWith('['));
  expect(ownAddresses('ws://localhost:80', '0.0.0.0')).toEqual(v4);
  expect(ownAddresses('wss://[fd00::1]:443', 'fd00::1')).toEqual(['[fd00::1]:443']);
});

test('a transport can retry a port that was in use', async () => {
  const { listener, port } = await listen({ listen: loopback });
  const options = { listen: { ...loopback, port }, limits: { portTimeoutMs: 0 } };
  const { transport } = openSource(source, options);
  await expect(transport.listen(() => {})).rejects.toMatchObject({ cause: { code: 'EADDRINUSE' } });
  await listener.close();
  const second = await transport.listen(() => {});
  await second.close();
  expect(second.url).toBe(listener.url);
});

test.each([
  ['lockmesh-test', 'open'],
  ['lockmesh-test.', 'open'],
  ['other.test', 'tls'],
])('TLS checks the name %s, and not the dialed IP address: %s', async (name, result) => {
  const pem = (file: string): Buffer => readFileSync(`test/support/certificates/${file}.pem`);
  const tls = { cert: pem('cert'), key: pem('key'), ca: pem('cert') };
  const { listener, port } = await listen({ listen: loopback, tls });
  const { transport } = openSource({ kind: 'name', name, port }, { tls });
  expect((await dial(transport, listener.url)).result).toBe(result);
});
