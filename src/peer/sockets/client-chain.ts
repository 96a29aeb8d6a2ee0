/**
 * Verifies a client of the application's server against `tls.ca`, because that server may trust
 * other CAs or accept every client. Node verifies a chain only during a handshake, so this file
 * checks the signatures itself. The handshake has already proved that the client has its private
 * key.
 */

import { X509Certificate } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { type SecureContextOptions, TLSSocket } from 'node:tls';
import type { TlsOptions } from '../api/options.ts';
import type { Cause } from '../runtime/cause.ts';
import { ignoreErrors } from '../runtime/ignore-errors.ts';
import { parseDate, wallNow } from '../runtime/node-runtime.ts';
import { missingCertificate, refusedCertificate } from './client-certificates.ts';
import { allowsClients } from './secure-options.ts';

/** Errors from a server that does not know the issuing CA, which may still be in `tls.ca`. */
const unknownIssuer = /^UNABLE_TO_(GET_ISSUER_CERT|VERIFY_LEAF_SIGNATURE)|SELF_SIGNED_CERT/;

const pem = /-----BEGIN [\w ]*CERTIFICATE-----[^-]+-----END [\w ]*CERTIFICATE-----/g;

const chainLengthMax = 10;

export function readCaCertificates(ca: TlsOptions['ca']): readonly X509Certificate[] {
  const texts = [ca].flat().join('\n').match(pem) ?? [];
  // Node's TLS also skips a CA certificate that it cannot parse.
  return texts.flatMap((text) => ignoreErrors(() => new X509Certificate(text)) ?? []);
}

/** Returns the reason for refusing the client, or `null` if the client is trusted. */
export function faultOfClient(
  socket: Duplex,
  caCertificates: readonly X509Certificate[],
): Cause | null {
  if (!(socket instanceof TLSSocket)) return missingCertificate;
  const chain = chainOf(socket);
  if (chain.length === 0) return missingCertificate;
  const serverError = String(socket.authorizationError);
  if (!socket.authorized && !unknownIssuer.test(serverError))
    return refusedCertificate(serverError);
  const usable = caCertificates.filter(isUsable);
  if (leadsTo(usable, chain) || (socket.authorized && trustsOnly(usable, socket))) return null;
  return refusedCertificate('CERT_UNTRUSTED');
}

/**
 * Returns whether `caCertificates` covers every CA that the server trusts, in which case the
 * server's own verification is enough. That verification can succeed where `chainOf` finds no
 * complete chain, for example if the client sends its certificates out of order.
 */
function trustsOnly(caCertificates: readonly X509Certificate[], socket: TLSSocket): boolean {
  const { ca, pfx } = (socket.server ?? {}) as SecureContextOptions;
  // A PFX file, or the context for a different server name, may add more CAs.
  if (pfx || Reflect.get(socket, '_SNICallback') !== null) return false;
  const trusted = readCaCertificates(ca);
  return trusted.length > 0 && trusted.every((each) => leadsTo(caCertificates, [each]));
}

/**
 * Returns the chain, starting with the client's certificate. Node links the certificates only by
 * name, so the chain is still unverified.
 */
function chainOf(socket: TLSSocket): readonly X509Certificate[] {
  const chain: X509Certificate[] = [];
  for (let link = socket.getPeerCertificate(true); link?.raw; link = link.issuerCertificate) {
    chain.push(new X509Certificate(link.raw));
    if (link === link.issuerCertificate || chain.length === chainLengthMax) break;
  }
  return chain;
}

function leadsTo(
  caCertificates: readonly X509Certificate[],
  [certificate, ...issuers]: readonly X509Certificate[],
): boolean {
  if (certificate === undefined || !isUsable(certificate)) return false;
  const hasSigned = (issuer: X509Certificate): boolean =>
    certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
  if (caCertificates.some((it) => it.raw.equals(certificate.raw) || hasSigned(it))) return true;
  const [issuer] = issuers;
  return issuer?.ca === true && hasSigned(issuer) && leadsTo(caCertificates, issuers);
}

function isUsable(certificate: X509Certificate): boolean {
  const { validFrom, validTo } = certificate;
  const now = wallNow();
  return parseDate(validFrom) <= now && now <= parseDate(validTo) && allowsClients(certificate);
}
