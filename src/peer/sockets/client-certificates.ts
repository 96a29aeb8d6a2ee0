/**
 * Detects that a listener has refused a client certificate. Node closes such a connection without a
 * TLS alert, so both ends see only a reset.
 *
 * The `keylog` event is used only as a sign of progress in the TLS handshake. Its key is not read.
 */

import type { Server } from 'node:https';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Cause } from '../runtime/cause.ts';
import type { OnRefused } from '../runtime/transport.ts';

/** Watches one dial, to recognize errors that are caused by the client certificate. */
export class CertificateWatch {
  readonly #hasCertificate: boolean;
  /** Whether the listener has requested a client certificate. */
  #isCertificateRequested = false;

  constructor(socket: Socket, hasCertificate: boolean) {
    this.#hasCertificate = hasCertificate;
    if (!(socket instanceof TLSSocket)) return;
    // A client learns the shared signature algorithms only from a certificate request.
    socket.on('keylog', () => {
      this.#isCertificateRequested ||= socket.getSharedSigalgs().length > 0;
    });
  }

  /** Returns the cause of a certificate-related error, or `undefined` for any other error. */
  causeOf({ code = '' }: NodeJS.ErrnoException): Cause | undefined {
    if (
      !this.#isCertificateRequested ||
      !/^(ECONNRESET|EPIPE|EPROTO|ERR_SSL_.*_ALERT_.*)$/.test(code)
    )
      return;
    const detail = this.#hasCertificate
      ? 'the other side closed the connection after receiving the client certificate'
      : 'the other side requires a client certificate, but none was sent';
    return { code: 'tls', detail, clientCertificate: this.#hasCertificate ? 'refused' : 'missing' };
  }
}

/** Reports each client that `server` refuses because of its certificate. */
export function watchClients(
  server: Server,
  addressOf: (socket: TLSSocket) => string,
  onRefused: OnRefused,
): void {
  // Save addresses early: a refused socket is destroyed, and loses its address, before its error.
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

/** @param error an OpenSSL error code */
export function refusedCertificate(error: string): Cause {
  const detail =
    `the client certificate failed verification (${error}). It must be within its validity ` +
    'period, be issued by a CA in tls.ca, and allow client authentication';
  return { code: 'tls', detail, clientCertificate: 'refused' };
}
