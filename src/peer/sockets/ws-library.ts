/**
 * The only file that imports ws. It makes ws work in hosts that replace parts of it, and needs
 * private parts of ws for that. test/system/hosts tries them on its oldest and its newest version.
 */

import type { IncomingMessage } from 'node:http';
import { createRequire } from 'node:module';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import type { ServerOptions, WebSocket } from 'ws';
import * as imported from 'ws';
import { isOldBun } from '../runtime/other-runtimes.ts';
import type { OnUpgrade } from './own-port.ts';

export type { WebSocket };

/** What both ends pass to ws. */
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
 * For the name `ws`, Jest with a DOM gives the stub for browsers, and Bun gives its own module.
 * Both still load the real package by its path.
 */
function load(): Library {
  const named = imported as unknown as Library;
  if (typeof named.Sender?.frame === 'function') return named;
  const requireHere = createRequire(import.meta.url);
  return requireHere(join(requireHere.resolve('ws/package.json'), '../index.js'));
}

const ws = load();

/**
 * A bundler may give ws an empty module for its optional package bufferutil. Then ws throws at each
 * mask of a longer frame, except for a mask of zeros. The variable WS_NO_BUFFER_UTIL is no cure:
 * it would also change the application's ws, and comes too late if that has loaded first.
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

/** Unmasks each payload as ws takes it, and leaves ws a mask of zeros. */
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

/** The client's end on a socket that the listener has upgraded. No event comes within this call. */
export function openClient(socket: Socket, head: Buffer, frames: FrameOptions): WebSocket {
  const options = {
    ...frames,
    // The defaults of a client that ws opens itself.
    allowSynchronousEvents: true,
    autoPong: true,
    maxPendingAutoPongs: 60,
    // Masks protect proxies from the scripts of web pages. No such script writes these frames.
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
  // There, only Bun's own module can write to an accepted socket.
  const { WebSocketServer } = isOldBun ? imported : ws;
  const server = new WebSocketServer(options);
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
