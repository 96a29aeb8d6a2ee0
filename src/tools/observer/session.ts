/**
 * Manages one connection from an observer to a peer: the handshake, queries and errors.
 */

import { printable } from '../../peer/api/printable.ts';
import type { Shape } from '../../peer/codec/shapes.ts';
import { Dial, DialError, type DialOptions } from '../../peer/connections/dial.ts';
import { redactUrl } from '../../peer/options/voter-url.ts';
import { Channel, messageBytesMax, type NoAnswer } from './channel.ts';
import { ObserverError, type ObserverErrorCode } from './observer.ts';
import type { Query } from './queries.ts';
import type { FaultCode } from './report.ts';

const fixByCode: Readonly<Record<ObserverErrorCode, string>> = {
  unreachable: 'Check the URL, or query a different voter',
  secret: 'Use the same secret as the peers',
  'other-service': 'Use the URL of a voter',
  version: 'Use the same lockmesh version as the peers',
  busy: 'Try again later, or query a different voter',
  timeout: 'Increase the timeout, or query a different voter',
  closed: 'Create a new observer',
};

function fixFor(cause: DialError | undefined): string | undefined {
  if (cause?.facts.withoutSecret === 'there') return 'Check the URL, or omit the secret';
  if (cause?.facts.clientCertificate) return `Set tls.cert and tls.key to ${clientCertificate}`;
  return cause?.code === 'tls' ? 'Check the URL and the "tls" option' : undefined;
}

/** Description of what a peer with `tls.ca` requires from a client, for error messages. */
export const clientCertificate: string =
  'a valid client authentication certificate issued by a CA that the peers trust';

const codeByFault: Partial<Record<FaultCode, ObserverErrorCode>> = {
  secret: 'secret',
  'other-service': 'other-service',
  version: 'version',
  crowded: 'busy',
};

const failures: Readonly<Record<NoAnswer, readonly [ObserverErrorCode, string]>> = {
  declined: ['busy', 'the peer is handling too many queries, or the response is too large'],
  timeout: ['timeout', 'the peer did not respond in time'],
  malformed: ['version', 'the response could not be parsed'],
  closed: ['unreachable', 'the connection was lost'],
};

export class Session {
  readonly url: string;
  readonly #options: DialOptions;
  readonly #dial: Dial;
  readonly #channel: Channel;
  #isClosed = false;

  /** Starts dialing. The caller must call `open` immediately afterward. */
  constructor(url: string, options: DialOptions) {
    this.url = url;
    this.#options = options;
    this.#dial = new Dial(url, options);
    this.#channel = new Channel({
      runtime: options.runtime,
      partBytes: 16 * 1024,
      receivedBytesMax: messageBytesMax,
      queriesMax: 0,
      send: (bytes) => this.#dial.connection.send(bytes),
      answer: () => Promise.resolve(undefined),
      onMalformed: () => {
        this.#channel.close('malformed');
        this.close();
      },
    });
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The ID that the other side reported. */
  get peer(): string | null {
    return this.#dial.peer;
  }

  /**
   * Performs the handshake. Resolves to `null`, or closes the session and resolves to the error.
   */
  async open(): Promise<ObserverError | null> {
    const error = await this.#shakeHands();
    if (error !== null) {
      this.close();
      return error;
    }
    this.#dial.connection.attach({
      onOpen() {},
      onMessage: (bytes) => this.#channel.receive(bytes),
      onClose: () => this.close(),
    });
    return null;
  }

  /** Sends a query, and resolves to the response or to an error. Never rejects. */
  async ask<T>(query: Query, shape: Shape<T>, extraMs = 0): Promise<T | ObserverError> {
    const answer = await this.#channel.ask(query, shape, this.#options.timeoutMs + extraMs);
    if (typeof answer === 'object') return answer.value;
    // The host may have gone down without closing the connection.
    if (answer === 'timeout') this.close();
    return this.error(...failures[answer]);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#channel.close();
    this.#dial.connection.destroy('The observer closed the connection');
  }

  error(code: ObserverErrorCode, why: string, cause?: DialError): ObserverError {
    const { code: fault = null, facts } = cause ?? {};
    const details = { code, url: this.url, peer: this.peer, fault, facts };
    const shown = redactUrl(this.url);
    return new ObserverError(printable(`Cannot query ${shown}: ${why}`), {
      ...details,
      advice: fixFor(cause) ?? fixByCode[code],
    });
  }

  async #shakeHands(): Promise<ObserverError | null> {
    try {
      await this.#dial.greet();
      await this.#dial.prove();
      return null;
    } catch (error) {
      if (!(error instanceof DialError)) throw error;
      return this.error(codeByFault[error.code] ?? 'unreachable', error.message, error);
    }
  }
}

/**
 * Returns whether the error shows that the other side responded. Such an error is more useful to
 * the user than an error about an unreachable address.
 */
export function isInformative({ code, fault }: ObserverError): boolean {
  return code !== 'unreachable' || fault === 'tls';
}
