/**
 * Limits what the other end of a WebSocket may send before it has authenticated. The limit applies
 * to the socket's data, because ws fixes `maxPayload` when a connection opens. It therefore also
 * covers unfinished messages, fragments and control frames.
 */

import type { Duplex } from 'node:stream';

/**
 * Each side of a handshake sends two messages of at most `handshakeBytesMax` (16 KiB). The rest is
 * for frame headers, a close frame and a proxy's pings.
 */
const bytesMax = 33 * 1_024;

/**
 * ws keeps each chunk of an unfinished message in its own buffer, which takes hundreds of bytes
 * even for a chunk of one byte. The largest handshake fills 62 TCP segments of 536 bytes.
 */
const chunksMax = 128;

/**
 * Calls `onExceeded` if the socket delivers more data than a handshake needs.
 *
 * Call this after ws has taken over the socket, so that ws parses each chunk before it is counted.
 * The chunk that completes a handshake then does not count. That chunk may also contain the start
 * of a large message, because a listener sends frames right behind its `welcome`.
 *
 * @returns a function that lifts the limit
 */
export function limitToHandshake(socket: Duplex, onExceeded: () => void): () => void {
  let bytes = 0;
  let chunks = 0;
  let isLifted = false;
  const onData = (chunk: Buffer): void => {
    // A listener that is removed during an event still receives that event.
    if (isLifted) return;
    bytes += chunk.length;
    chunks += 1;
    if (bytes > bytesMax || chunks > chunksMax) onExceeded();
  };
  socket.on('data', onData);
  return () => {
    isLifted = true;
    socket.off('data', onData);
  };
}
