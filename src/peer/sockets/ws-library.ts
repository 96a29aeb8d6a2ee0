/**
 * Wraps ws so that it works under runtimes, bundlers and test runners that replace parts of it. No
 * other file imports ws. The workarounds use ws internals, so test/system/hosts runs them against
 * the oldest and newest ws versions.
 */

import { accessSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { createRequire } from 'node:module';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ServerOptions, WebSocket } from 'ws';
import * as imported from 'ws';
import type { OnUpgrade } from './own-port.ts';

export type { WebSocket };

/** The ws options that clients and servers have in common. */
export interface FrameOptions {
  readonly closeTimeout: number;
  readonly maxBufferedChunks: number;
  readonly maxFragments: number;
  readonly maxPayload: number;
}

interface Library {
  readonly WebSocket: new (address: null, protocols: undefined, options: object) => Unopened;
  readonly WebSocketServer: typeof imported.WebSocketServer;
  readonly Sender: { frame(data: Buffer, options: object): unknown };
}

interface Unopened extends WebSocket {
  setSocket(socket: Socket, head: Buffer, options: object): void;
}

interface Receiver {
  consume(bytes: number): Buffer;
}

/**
 * Loads the real ws package. The name `ws` resolves to a browser stub in Jest with a DOM, and to a
 * built-in module in Bun, but both can load the package by its path. A Bun bundle has no such
 * path, and cannot include ws under any name, so it uses a copy that scripts/bundle.js builds.
 */
function load(): Library {
  const named = imported as unknown as Library;
  if (typeof named.Sender?.frame === 'function') return named;
  try {
    // Check the location first. Bun would download a package that it cannot resolve.
    accessSync(fileURLToPath(import.meta.url));
    const requireHere = createRequire(import.meta.url);
    return requireHere(join(requireHere.resolve('ws/package.json'), '../index.js'));
  } catch {
    return require('./ws-copy.cjs');
  }
}

const ws = load();

/**
 * Returns whether ws can mask frames. A bundler may replace its optional dependency bufferutil with
 * an empty module. ws then throws when it masks a payload of 48 bytes or more, or unmasks one of 32
 * bytes or more, unless the mask is all zeros. Setting WS_NO_BUFFER_UTIL would also affect the
 * application's ws, and has no effect once ws has been loaded.
 */
function tryMask(): boolean {
  const generateMask = (mask: Buffer): Buffer => mask.fill(1);
  try {
    ws.Sender.frame(Buffer.alloc(1_024), { fin: true, opcode: 2, mask: true, generateMask });
    return true;
  } catch {
    return false;
  }
}

const canMask = tryMask();

/** Unmasks each payload as ws reads it, and zeroes the mask so that ws does not apply it. */
function unmaskFor(webSocket: WebSocket): void {
  const receiver: Receiver = Reflect.get(webSocket, '_receiver');
  const consume = receiver.consume.bind(receiver);
  receiver.consume = (count) => {
    const bytes = consume(count);
    const mask: Buffer | undefined = Reflect.get(receiver, '_mask');
    if (!mask?.readUInt32BE()) return bytes;
    for (let at = 0; at < count; at++) bytes[at] = (bytes[at] ?? 0) ^ (mask[at & 3] ?? 0);
    mask.fill(0);
    return bytes;
  };
}

/** Wraps an upgraded socket in a client WebSocket. No event is emitted during this call. */
export function openClient(socket: Socket, head: Buffer, frames: FrameOptions): WebSocket {
  const options = {
    ...frames,
    // The defaults that ws uses when it opens a client connection itself.
    allowSynchronousEvents: true,
    autoPong: true,
    maxPendingAutoPongs: 60,
    // A zero mask is safe: masks protect proxies from browser scripts, which never write these
    // frames.
    ...(!canMask && { generateMask: (mask: Buffer) => mask.fill(0) }),
  };
  const webSocket = new ws.WebSocket(null, undefined, options);
  Reflect.set(webSocket, '_isServer', false);
  webSocket.setSocket(socket, head, options);
  return webSocket;
}

export function createUpgrader(
  frames: FrameOptions,
  onOpen: (webSocket: WebSocket, request: IncomingMessage) => void,
): OnUpgrade {
  const options: ServerOptions = {
    ...frames,
    clientTracking: false,
    noServer: true,
    perMessageDeflate: false,
    // Browsers always send Origin. A web page must not join a mesh on its visitor's machine.
    verifyClient: ({ req }, decide) => {
      const isPage = req.headers.origin !== undefined;
      decide(!isPage, 403, isPage ? 'Web pages are refused (Origin)' : undefined);
    },
  };
  const server = new ws.WebSocketServer(options);
  return (request, socket, head) => {
    try {
      server.handleUpgrade(request, socket, head, (webSocket) => {
        if (!canMask) unmaskFor(webSocket);
        onOpen(webSocket, request);
      });
    } catch {
      // The application passed this socket to two upgraders, so neither can use it.
      socket.destroy();
    }
  };
}
