/**
 * Notices that a listener refuses a client certificate. Node closes such a connection without an
 * alert, so both ends see only a reset.
 *
 * The event `keylog` serves only as a sign of progress in the TLS handshake. Its key is not read.
 */

import type { Server } from 'node:https';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Cause } from '../runtime/cause.ts';
import type { OnRefused } from '../runtime/transport.ts';

/** Explains the errors of one dial. */
export class CertificateWatch {
  readonly #hasCertificate: boolean;
  /** Whether the listener has asked for a certificate. */
  #isAsked = false;

  constructor(socket: Socket, hasCertificate: boolean) {
    this.#hasCertificate = hasCertificate;
    if (!(socket instanceof TLSSocket)) return;
    // A client learns these algorithms only from a request for its certificate.
    socket.on('keylog', () => {
      this.#isAsked ||= socket.getSharedSigalgs().length > 0;
    });
  }

  /** Returns `undefined` if the error has another cause. */
  causeOf({ code = '' }: NodeJS.ErrnoException): Cause | undefined {
    if (!this.#isAsked || !/^(ECONNRESET|EPIPE|EPROTO|ERR_SSL_.*_ALERT_.*)$/.test(code)) return;
    const detail = this.#hasCertificate
      ? 'the other side closed the connection after receiving the client certificate'
      : 'the other side requires a client certificate, but none was sent';
    return { code: 'tls', detail, clientCertificate: this.#hasCertificate ? 'refused' : 'missing' };
  }
}

/** Reports each client that `server` refuses for its certificate. */
export function watchClients(
  server: Server,
  addressOf: (socket: TLSSocket) => string,
  onRefused: OnRefused,
): void {
  // A refused socket is destroyed before its error, and has no address any more.
  const addresses = new WeakMap<TLSSocket, string>();
  server.on('keylog', (_key, socket) => addresses.set(socket, addressOf(socket)));
  server.on('tlsClientError', ({ code }: NodeJS.ErrnoException, socket) => {
    const remote = addresses.get(socket) ?? addressOf(socket);
    if (code === 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE') {
      onRefused(remote, missingCertificate);
    } else if (socket.authorizationError) {
      onRefused(remote, refusedCertificate(String(socket.authorizationError)));
    }
  });
}

export const missingCertificate: Cause = {
  code: 'tls',
  detail: 'the client sent no certificate. Set the "tls" option on the client',
  clientCertificate: 'missing',
};

/** @param error a code of OpenSSL */
export function refusedCertificate(error: string): Cause {
  const detail =
    `the client certificate failed verification (${error}). It must be within its validity ` +
    'period, be issued by a CA in tls.ca, and allow client authentication';
  return { code: 'tls', detail, clientCertificate: 'refused' };
}
