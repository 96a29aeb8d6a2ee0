/** Real listeners and raw sockets for the WebSocket transport tests. */

import { once } from 'node:events';
import { type AddressInfo, connect, type Socket } from 'node:net';
import type { Connection, Listener } from '../../src/peer/runtime/transport.ts';
import type { WebSocketTransport } from '../../src/peer/sockets/websocket-transport.ts';
import { freePorts } from './free-ports.ts';
import { Recorder } from './transport-suite.ts';

export const loopback: { readonly host: string; readonly port: number } = {
  host: '127.0.0.1',
  port: 0,
};

/** A listener of the test's, and what it has accepted. */
export interface Listening {
  readonly listener: Listener;
  readonly accepted: readonly { readonly connection: Connection; readonly events: Recorder }[];
}

/** What a test has opened, to be closed after it. */
export class Cleanups {
  readonly #cleanups: (() => unknown)[] = [];

  add(cleanup: () => unknown): void {
    this.#cleanups.push(cleanup);
  }

  async run(): Promise<void> {
    for (const cleanup of this.#cleanups.splice(0)) await cleanup();
  }

  async listen(transport: WebSocketTransport): Promise<Listening> {
    const accepted: { connection: Connection; events: Recorder }[] = [];
    const listener = await transport.listen((connection) => {
      const events = new Recorder();
      connection.attach(events);
      accepted.push({ connection, events });
    });
    this.add(async () => {
      await listener.close();
      for (const { connection } of accepted) connection.destroy('Test over');
    });
    return { listener, accepted };
  }
}

/** What `promise` rejects with; `undefined` when it does not. */
export async function failureOf(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => undefined,
    (error: unknown) => error,
  );
}

/** A raw socket on which the WebSocket handshake is done. */
export async function upgraded(listenerUrl: string): Promise<Socket> {
  const url = new URL(listenerUrl);
  const socket = connect(Number(url.port), url.hostname);
  socket.on('error', () => {});
  socket.write(
    'GET / HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n' +
      'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n',
  );
  await once(socket, 'data');
  socket.resume();
  return socket;
}

/** A url where nobody listens. */
export async function deadUrl(): Promise<string> {
  // Not an ephemeral port, because the next listener could get the same one.
  const [port] = await freePorts(1);
  return `ws://127.0.0.1:${port}`;
}

/** The port that a server listens on. */
export function portOf(address: AddressInfo | string | null): number {
  return address === null || typeof address === 'string' ? 0 : address.port;
}
