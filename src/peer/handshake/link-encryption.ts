/**
 * Encrypts and authenticates the messages of one connection with AES-256-GCM. Each direction has
 * its own keys. The nonce is the message's sequence number, which is not transmitted. A message
 * therefore fails to decrypt if it is replayed, reordered or sent on a different connection.
 */

import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto';
import { type Side, transcript } from './authentication.ts';
import { parseGreeting } from './handshake-messages.ts';

const algorithm = 'aes-256-gcm';
const keyBytes = 32;
const ivBytes = 12;
const tagBytes = 16;
const cipherOptions = { authTagLength: tagBytes };

/** Key rotation interval. A link can last for years, and AES-GCM limits the use of one key. */
export const messagesPerKey = 10_000;

/** The bodies of both greetings, as they were transmitted. The dialer's comes first. */
export type Greetings = readonly [Uint8Array, Uint8Array];

/**
 * Decides whether to encrypt a connection. Both sides encrypt if either is exposed (neither TLS nor
 * loopback), because a side that sees a loopback connection may be behind a local proxy. The
 * handshake proofs cover the greetings, so a third party cannot disable encryption.
 *
 * @param secrets the secrets that the other side has proved it knows
 * @returns `null` if the connection stays unencrypted
 */
export function negotiateEncryption(
  side: Side,
  secrets: readonly string[],
  greetings: Greetings,
): LinkEncryption | null {
  const exposures = greetings.map((body) => parseGreeting(body)?.isExposed);
  if (secrets.length === 0 || exposures.includes(undefined)) return null;
  if (!exposures.includes(true)) return null;
  return new LinkEncryption(
    side,
    JSON.stringify(secrets.toSorted()),
    transcript('seal', greetings),
  );
}

export class LinkEncryption {
  readonly #outgoing: Direction;
  readonly #incoming: Direction;

  /** @param salt must be unique to the connection */
  constructor(side: Side, secret: string, salt: Uint8Array) {
    this.#outgoing = new Direction(side, secret, salt);
    this.#incoming = new Direction(side === 'dialler' ? 'listener' : 'dialler', secret, salt);
  }

  encrypt(bytes: Uint8Array): Uint8Array {
    const { key, iv } = this.#outgoing.next();
    const cipher = createCipheriv(algorithm, key, iv, cipherOptions);
    return Buffer.concat([cipher.update(bytes), cipher.final(), cipher.getAuthTag()]);
  }

  /** Decrypts the next message. If this returns `undefined`, the caller must close the link. */
  decrypt(bytes: Uint8Array): Uint8Array | undefined {
    const { key, iv } = this.#incoming.next();
    if (bytes.length < tagBytes) return undefined;
    const decipher = createDecipheriv(algorithm, key, iv, cipherOptions);
    decipher.setAuthTag(bytes.subarray(-tagBytes));
    const plaintext = decipher.update(bytes.subarray(0, -tagBytes));
    try {
      decipher.final();
      return plaintext;
    } catch {
      return undefined;
    }
  }
}

/** The keys and nonces for the messages of one sender. */
class Direction {
  readonly #sender: Side;
  readonly #secret: string;
  readonly #salt: Uint8Array;
  readonly #iv = Buffer.alloc(ivBytes);
  #key = new Uint8Array(0);
  #count = 0;

  constructor(sender: Side, secret: string, salt: Uint8Array) {
    this.#sender = sender;
    this.#secret = secret;
    this.#salt = salt;
  }

  /** Returns the key and nonce for the next message. They are valid until the next call. */
  next(): { readonly key: Uint8Array; readonly iv: Uint8Array } {
    const sequence = this.#count % messagesPerKey;
    if (sequence === 0) {
      const info = `lockmesh seal ${this.#sender} ${this.#count / messagesPerKey}`;
      this.#key = new Uint8Array(hkdfSync('sha256', this.#secret, this.#salt, info, keyBytes));
    }
    this.#count += 1;
    this.#iv.writeUInt32BE(sequence, ivBytes - 4);
    return { key: this.#key, iv: this.#iv };
  }
}
