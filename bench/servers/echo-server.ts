/**
 * The other end of the floor: answers every request at once, and keeps nothing.
 */

import { asks, kindOf } from '../record.ts';
import { serveWs } from '../ws-options.ts';

/** Returns the port. */
export function serveEcho(): Promise<number> {
  return serveWs((socket) => {
    socket.on('message', (data) => {
      if (Buffer.isBuffer(data) && kindOf(data) === asks) socket.send(data);
    });
  });
}
