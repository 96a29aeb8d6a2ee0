/** Reads the validity periods of the certificates that a peer presents to other peers. */

import { X509Certificate } from 'node:crypto';
import { Socket } from 'node:net';
import { createSecureContext, type SecureContextOptions, TLSSocket } from 'node:tls';
import type { TlsOptions } from '../api/options.ts';
import type { ResolvedListen } from '../options/resolve-access.ts';
import { parseDate } from '../runtime/node-runtime.ts';
import type { OwnCertificate } from '../runtime/transport.ts';
import { readCaCertificates } from './client-chain.ts';

/** The fields in which Node's HTTPS server keeps its current settings. */
interface SecureServer extends SecureContextOptions {
  readonly requestCert?: boolean;
  readonly _contexts?: readonly unknown[];
}

export class OwnCertificates {
  readonly #hasOwnPort: boolean;
  readonly #server: SecureServer | null;
  #ofPeer: readonly OwnCertificate[] = [];
  #ofServer: readonly OwnCertificate[] = [];
  /** The data that `#ofServer` was parsed from. A server emits no event for a renewal. */
  #serverData: unknown;

  /** Returns `undefined` if the peer does not use TLS. */
  static of(listen?: ResolvedListen, tls?: TlsOptions): OwnCertificates | undefined {
    const server = listen && 'server' in listen && isSecure(listen.server) ? listen.server : null;
    if (server === null && tls === undefined) return undefined;
    const certificates = new OwnCertificates(listen !== undefined && 'port' in listen, server);
    if (tls) certificates.onRenewal(tls);
    return certificates;
  }

  private constructor(hasOwnPort: boolean, server: SecureServer | null) {
    this.#hasOwnPort = hasOwnPort;
    this.#server = server;
  }

  onRenewal({ ca, cert }: TlsOptions): void {
    // Without a port of its own, a peer presents `cert` only if the other peers request it.
    const isPresented = this.#hasOwnPort || (this.#server ? this.#server.requestCert : ca);
    this.#ofPeer = isPresented ? describeChain('tls.cert', readCaCertificates(cert), ca) : [];
  }

  list(): readonly OwnCertificate[] {
    const server = this.#server;
    // With SNI, the default certificate may be a placeholder that is never renewed.
    if (server === null || choosesByName(server)) return this.#ofPeer;
    const data = server.pfx ?? server.cert;
    if (data !== this.#serverData) {
      this.#serverData = data;
      const chains = server.pfx
        ? [readPfx(server)]
        : [server.cert].flat().map((cert) => readCaCertificates(cert));
      this.#ofServer = chains.flatMap((chain) => describeChain('listen.server', chain, server.ca));
    }
    return [...this.#ofPeer, ...this.#ofServer];
  }
}

function isSecure(server: object): server is SecureServer {
  return 'setSecureContext' in server;
}

function choosesByName(server: SecureServer): boolean {
  // Node keeps the callback under a symbol.
  const hasCallback = Reflect.ownKeys(server).some((key) => {
    return /snicallback/i.test(String(key)) && Reflect.get(server, key);
  });
  return hasCallback || Boolean(server._contexts?.length);
}

/** Node exposes the certificate in a PFX file only through a socket, and without its chain. */
function readPfx({ pfx, passphrase }: SecureServer): readonly X509Certificate[] {
  try {
    const secureContext = createSecureContext({ pfx, passphrase });
    const socket = new TLSSocket(new Socket(), { secureContext });
    const certificate = socket.getCertificate();
    socket.destroy();
    return certificate && 'raw' in certificate ? [new X509Certificate(certificate.raw)] : [];
  } catch {
    return []; // the application may have erased the file's buffer after loading it
  }
}

function describeChain(
  option: OwnCertificate['option'],
  [leaf, ...chain]: readonly X509Certificate[],
  ca: TlsOptions['ca'],
): OwnCertificate[] {
  if (leaf === undefined) return [];
  const issuedAt = parseDate(leaf.validFrom);
  // A CA certificate that had already expired is a leftover, such as an old cross-signature.
  const cas = [...chain, ...readCaCertificates(ca)].filter((it) => expiryOf(it) > issuedAt);
  const first = firstToExpire(leaf, cas);
  const own = { option, issuedAt, expiresAt: expiryOf(leaf), ca: null };
  if (first === leaf) return [own];
  // A certificate with an empty subject has no `subject` at run time.
  const name = (first.subject ?? '').replaceAll('\n', ', ');
  // The CA's own lifetime sets its notice, so that renewing the leaf does not hide its expiry.
  return [
    own,
    { option, issuedAt: parseDate(first.validFrom), expiresAt: expiryOf(first), ca: name },
  ];
}

/** Follows the chain that lasts longest, because a bundle can contain an old and a renewed CA. */
function firstToExpire(own: X509Certificate, cas: readonly X509Certificate[]): X509Certificate {
  const issuers = cas.filter((it) => hasSigned(it, own));
  const others = cas.filter((it) => !issuers.includes(it));
  const [best] = issuers
    .map((issuer) => firstToExpire(issuer, others))
    .sort((one, other) => expiryOf(other) - expiryOf(one));
  return best && expiryOf(best) < expiryOf(own) ? best : own;
}

function hasSigned(issuer: X509Certificate, certificate: X509Certificate): boolean {
  try {
    return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
  } catch {
    return false; // a runtime that cannot verify the signature must still start the peer
  }
}

function expiryOf({ validTo }: X509Certificate): number {
  return parseDate(validTo);
}
