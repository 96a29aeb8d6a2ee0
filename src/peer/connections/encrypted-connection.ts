/** Adds link encryption to a connection, and closes it if a message fails to decrypt. */

import type { LinkEncryption } from '../handshake/link-encryption.ts';
import type { Connection, ConnectionHandlers } from '../runtime/transport.ts';

const decryptionFailure =
  'An encrypted message was modified, replayed or dropped. Check proxies and the network';

export function withEncryption(
  connection: Connection,
  encryption: LinkEncryption | null,
): Connection {
  return encryption === null ? connection : new EncryptedConnection(connection, encryption);
}

class EncryptedConnection implements Connection {
  readonly remote: string;
  readonly isExposed = false;
  readonly isTls: boolean;
  readonly #inner: Connection;
  readonly #encryption: LinkEncryption;
  #isBroken = false;

  constructor(inner: Connection, encryption: LinkEncryption) {
    this.remote = inner.remote;
    this.isTls = inner.isTls;
    this.#inner = inner;
    this.#encryption = encryption;
  }

  get backlog(): number {
    return this.#inner.backlog;
  }

  attach(handlers: ConnectionHandlers): void {
    this.#inner.attach({
      ...handlers,
      onMessage: (bytes) => {
        const decrypted = this.#isBroken ? undefined : this.#encryption.decrypt(bytes);
        if (decrypted !== undefined) return handlers.onMessage(decrypted);
        this.#isBroken = true;
        this.#inner.destroy(decryptionFailure);
      },
      onClose: (reason, misused, cause) => {
        handlers.onClose(reason, misused || this.#isBroken, cause);
      },
    });
  }

  send(bytes: Uint8Array): void {
    this.#inner.send(this.#encryption.encrypt(bytes));
  }

  close(reason: string): void {
    this.#inner.close(reason);
  }

  destroy(reason: string): void {
    this.#inner.destroy(reason);
  }
}
