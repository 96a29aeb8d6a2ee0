/**
 * Node destroys a socket as soon as a write fails, with all that has arrived and is unread. A busy
 * process often writes before it reads, and would lose the last messages of a crashed peer.
 */

import type { Duplex } from 'node:stream';
import { codeOf } from '../api/words.ts';
import { nodeTimers } from '../runtime/node-timers.ts';
import { readsOnAfter } from '../runtime/transport.ts';

type OnWritten = (error?: Error | null) => void;

/**
 * Keeps a failed write unfinished until the socket has read to its end. Later writes wait behind
 * it, so no message follows a lost one.
 *
 * @param timeoutMs how long to wait for that end. The other side may have closed only one direction
 */
export function delayFailedWrites(socket: Duplex, timeoutMs: number): void {
  const { _write: write, _writev: writev } = socket;
  const delayed = (onWritten: OnWritten): OnWritten => {
    return (error) => {
      if (!error || !socket.readable || !readsOnAfter(codeOf(error))) return onWritten(error);
      const destroy = (): void => void socket.destroy();
      // After a pause, timers run before the socket is read.
      const timer = nodeTimers.setTimeout(() => nodeTimers.setImmediate(destroy), timeoutMs);
      socket.once('end', destroy).once('close', () => {
        nodeTimers.clearTimeout(timer);
        onWritten(error);
      });
    };
  };
  socket._write = (chunk, encoding, done) => write.call(socket, chunk, encoding, delayed(done));
  if (writev) socket._writev = (chunks, done) => writev.call(socket, chunks, delayed(done));
}
