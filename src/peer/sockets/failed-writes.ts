/**
 * Lets a socket finish reading after a write fails. Node would destroy it immediately and discard
 * the unread data. A busy process often writes before it reads, so it would lose a crashed peer's
 * last messages.
 */

import type { Duplex } from 'node:stream';
import { codeOf } from '../api/thrown-values.ts';
import { nodeTimers } from '../runtime/node-timers.ts';
import { keepsReadingAfter } from '../runtime/transport.ts';

type OnWritten = (error?: Error | null) => void;

/**
 * Delays the callback of a failed write until the socket has been read to the end. Later writes
 * queue behind it, so no message is sent after a lost one.
 *
 * @param timeoutMs maximum wait for the end, since the other side may have closed only one
 * direction
 */
export function delayFailedWrites(socket: Duplex, timeoutMs: number): void {
  const { _write: write, _writev: writev } = socket;
  const delayed = (onWritten: OnWritten): OnWritten => {
    return (error) => {
      if (!error || !socket.readable || !keepsReadingAfter(codeOf(error))) return onWritten(error);
      const destroy = (): void => void socket.destroy();
      // After a process pause, timers fire before I/O, so allow one more read first.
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
