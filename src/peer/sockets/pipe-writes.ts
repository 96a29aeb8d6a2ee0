/**
 * Sends a named pipe's buffered data when the process exits. Windows reports the completion of a
 * write only in a later event loop turn, and Node buffers all later writes until then. An exiting
 * peer would therefore lose its last messages, which return its unstarted jobs (rule 15.1).
 */

import type { Duplex } from 'node:stream';

type OnWritten = (error?: Error | null) => void;

export class PipeWrites {
  /** The callback of each write in progress. A socket has at most one. */
  readonly #pending = new Set<OnWritten>();

  /** @param socket must not use TLS, because Node aborts if two TLS writes overlap */
  track(socket: Duplex): void {
    const { _write: write, _writev: writev } = socket;
    socket._write = (chunk, encoding, done) => write.call(socket, chunk, encoding, this.#add(done));
    if (writev) socket._writev = (chunks, done) => writev.call(socket, chunks, this.#add(done));
  }

  /** Completes the pending writes early, so that Node passes the buffered data to the pipes. */
  flush(): void {
    for (const onWritten of [...this.#pending]) onWritten();
  }

  #add(done: OnWritten): OnWritten {
    const onWritten: OnWritten = (error) => {
      if (this.#pending.delete(onWritten)) done(error);
    };
    this.#pending.add(onWritten);
    return onWritten;
  }
}
