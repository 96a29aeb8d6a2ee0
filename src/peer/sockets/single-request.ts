/**
 * Stops Node's HTTP server from queuing pipelined requests. One read of 64 KiB can contain
 * thousands of requests, which take megabytes of memory, and Node parses them all even after the
 * socket has been destroyed. Node does not queue an upgrade, so each request after a socket's first
 * is marked as one.
 */

import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';

const usedSockets = new WeakSet<Socket>();
const extraRequests = new WeakSet<IncomingMessage>();

/** A class for the server's `IncomingMessage` option. */
export class SingleRequest extends IncomingMessage {
  constructor(...args: ConstructorParameters<typeof IncomingMessage>) {
    super(...args);
    const [socket] = args;
    // Other runtimes may have their own parser, which passes different arguments.
    if (!(socket instanceof Socket)) return;
    if (usedSockets.has(socket)) {
      extraRequests.add(this);
      Object.defineProperty(this, 'upgrade', { get: () => true, set() {} });
    }
    usedSockets.add(socket);
  }
}

/** Returns whether a request is not its socket's first. The caller must then destroy the socket. */
export function isExtraRequest(request: IncomingMessage): boolean {
  return extraRequests.has(request);
}
