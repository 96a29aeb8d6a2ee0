/**
 * Stops Node's HTTP server from queuing pipelined requests. One read of 64 KiB can contain
 * thousands of requests, which take megabytes of memory, and Node parses them all even after the
 * socket has been destroyed. Node does not queue an upgrade, so each request after a socket's first
 * is marked as one.
 */

import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';

const usedSockets = new WeakSet<Socket>();

/** A request that is not its socket's first. The server must destroy that socket. */
export class ExtraRequest extends IncomingMessage {
  get upgrade(): boolean {
    return true;
  }

  set upgrade(_: boolean) {}
}

/** The server's `IncomingMessage` option. A socket's first request keeps Node's own class. */
export const SingleRequest: typeof IncomingMessage = new Proxy(IncomingMessage, {
  construct(target, args): IncomingMessage {
    const [socket] = args;
    if (usedSockets.has(socket)) return new ExtraRequest(socket);
    // Other runtimes may have their own parser, which passes different arguments.
    if (socket instanceof Socket) usedSockets.add(socket);
    return Reflect.construct(target, args);
  },
});
