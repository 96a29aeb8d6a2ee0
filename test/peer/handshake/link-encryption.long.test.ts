/** Real peers and an observer, with a relay on the path that reads and changes their messages. */

import { once } from 'node:events';
import { afterAll, expect, test, vi } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { createPeer, type Peer, type PeerOptions } from '../../../src/peer/index.ts';
import { doctor } from '../../../src/tools/cli/doctor.ts';
import { createObserver, observePeer } from '../../../src/tools/observer/index.ts';
import { exposedHost } from '../../support/exposed-host.ts';
import { Cleanups, loopback, portOf } from '../../support/sockets.ts';
import { warningsOf } from '../../support/waiting.ts';

const secret = 'a secret for the seal';
const cleanups = new Cleanups();

afterAll(() => cleanups.run());

interface Relay {
  readonly port: number;
  /** The messages in both directions. */
  readonly seen: Buffer[];
  /** Maps a message from the dialer to the messages that the listener receives. */
  change(message: Buffer): readonly Buffer[];
}

async function relayTo(url: string): Promise<Relay> {
  const server = new WebSocketServer(loopback);
  await once(server, 'listening');
  cleanups.add(() => server.close());
  const relay: Relay = { port: portOf(server.address()), seen: [], change: (message) => [message] };
  server.on('connection', (near) => {
    const far = new WebSocket(url).on('error', () => {});
    const opened = new Promise((resolve) => far.on('open', resolve));
    near.on('message', async (message: Buffer) => {
      await opened;
      relay.seen.push(message);
      for (const changed of relay.change(message)) far.send(changed);
    });
    far.on('message', (message: Buffer) => {
      relay.seen.push(message);
      near.send(message);
    });
    near.on('close', () => far.terminate());
    far.on('close', () => near.terminate());
  });
  return relay;
}

/** The voter a, and a member that reaches it through a relay at `host`. Takes one lease. */
async function meshThrough(
  host: string,
  access: PeerOptions = { secret },
): Promise<{ voter: Peer; member: Peer; relay: Relay; url: string }> {
  const common = { members: true, lease: 4_000, logger: false, ...access } as const;
  const voter = await createPeer({ ...common, id: 'a', voters: { a: '' }, listen: loopback });
  const relay = await relayTo(voter.url ?? '');
  const url = `ws://${host}:${relay.port}`;
  const member = await createPeer({ ...common, id: 'm', voters: { a: url } });
  cleanups.add(() => Promise.all([member.close(), voter.close()]));
  await member.ready();
  return { voter, member, relay, url };
}

test.concurrent.each([
  ['cannot be read on a network', exposedHost, false],
  ['are sent unencrypted on loopback', loopback.host, true],
] as const)('lock names %s', async (_, host, isReadable) => {
  const { member, relay, url } = await meshThrough(host);
  await member.acquire('invoice:42');
  await using observer = await createObserver({ url, secret });
  expect((await observer.locks()).locks).toMatchObject([{ name: 'invoice:42' }]);
  expect(Buffer.concat(relay.seen).includes('invoice')).toBe(isReadable);
});

test.concurrent('a changed, repeated or reordered frame closes and reopens the link', async () => {
  const { voter, member, relay } = await meshThrough(exposedHost);
  const warnings = warningsOf(voter);
  const pass = relay.change;
  const faults: ((message: Buffer) => readonly Buffer[])[] = [
    (message) => [Buffer.from(message.with(0, (message[0] ?? 0) ^ 1))],
    (message) => [message, message],
    (first) => {
      relay.change = (second) => {
        relay.change = pass;
        return [second, first];
      };
      return [];
    },
  ];
  for (const fault of faults) {
    const states: string[] = [];
    member.on('voter', (_, state) => void states.push(state));
    relay.change = (message) => {
      relay.change = pass;
      return fault(message);
    };
    await vi.waitFor(() => expect(states).toEqual(['unreachable', 'voting']), { timeout: 30_000 });
  }
  expect(warnings[0]?.message).toContain('An encrypted message was modified, replayed or dropped');
});

test.concurrent.each([
  ['names an unencrypted link', {}, [['a', 'm']], '? These connections are not encrypted: a ↔ m.'],
  ['passes an encrypted link', { secret }, [], '✓ Every connection is encrypted or uses loopback.'],
])('doctor %s', async (_, access, exposed, line) => {
  const { voter } = await meshThrough(exposedHost, access);
  const { exitCode, json, lines } = await doctor(observePeer(voter));
  expect({ exitCode, json }).toMatchObject({ exitCode: 0, json: { exposed } });
  const texts = lines.map((each) => (typeof each === 'string' ? each : each.text));
  expect(texts.filter((text) => text.includes('encrypted'))).toEqual([line]);
});
