/**
 * Checks a client of the application's server against `tls.ca`. That server may trust other
 * authorities, or let every client in. Node checks a chain only within a handshake, so this file
 * follows the signatures itself. The handshake has proved that the client has its key.
 */

import { X509Certificate } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';
import type { TlsOptions } from '../api/options.ts';
import type { Cause } from '../runtime/cause.ts';
import { parseDate, wallNow } from '../runtime/node-runtime.ts';
import { missingCertificate, refusedCertificate } from './client-certificates.ts';
import { allowsClients } from './secure-options.ts';

/** The errors of a server that does not know an authority. `tls.ca` may still have it. */
const unknownIssuer = /^UNABLE_TO_(GET_ISSUER_CERT|VERIFY_LEAF_SIGNATURE)|SELF_SIGNED_CERT/;

const pem = /-----BEGIN [\w ]*CERTIFICATE-----[^-]+-----END [\w ]*CERTIFICATE-----/g;

const chainLengthMax = 10;

export function readAuthorities(ca: TlsOptions['ca']): readonly X509Certificate[] {
  return ([ca].flat().join('\n').match(pem) ?? []).flatMap((text) => {
    try {
      return new X509Certificate(text);
    } catch {
      return []; // Node's TLS also skips an authority that it cannot read
    }
  });
}

/** @returns why the client must stay out, or `null` */
export function faultOfClient(
  socket: Duplex,
  authorities: readonly X509Certificate[],
): Cause | null {
  if (!(socket instanceof TLSSocket)) return missingCertificate;
  const chain = chainOf(socket);
  if (chain.length === 0) return missingCertificate;
  const ofServer = String(socket.authorizationError);
  if (!socket.authorized && !unknownIssuer.test(ofServer)) return refusedCertificate(ofServer);
  const usable = authorities.filter(isUsable);
  if (leadsTo(usable, chain) || (socket.authorized && trustsOnly(usable, socket))) return null;
  return refusedCertificate('CERT_UNTRUSTED');
}

/**
 * Whether the server trusts no other authority, so that its own check is enough. That check finds
 * more chains than Node shows, for example if the client sends them in another order.
 */
function trustsOnly(authorities: readonly X509Certificate[], socket: TLSSocket): boolean {
  const { ca, pfx } = Reflect.get(socket, 'server') ?? {};
  // A pfx file, and the context for another server name, may bring more authorities.
  if (pfx || Reflect.get(socket, '_SNICallback') !== null) return false;
  const trusted = readAuthorities(ca);
  return trusted.length > 0 && trusted.every((each) => leadsTo(authorities, [each]));
}

/** The client's certificate comes first. Node orders them by their names, which prove nothing. */
function chainOf(socket: TLSSocket): readonly X509Certificate[] {
  const chain: X509Certificate[] = [];
  for (let link = socket.getPeerCertificate(true); link?.raw; link = link.issuerCertificate) {
    chain.push(new X509Certificate(link.raw));
    if (link === link.issuerCertificate || chain.length === chainLengthMax) break;
  }
  return chain;
}

function leadsTo(
  authorities: readonly X509Certificate[],
  [certificate, ...issuers]: readonly X509Certificate[],
): boolean {
  if (certificate === undefined || !isUsable(certificate)) return false;
  const hasSigned = (issuer: X509Certificate): boolean =>
    certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
  if (authorities.some((it) => it.raw.equals(certificate.raw) || hasSigned(it))) return true;
  const [issuer] = issuers;
  return issuer?.ca === true && hasSigned(issuer) && leadsTo(authorities, issuers);
}

function isUsable(certificate: X509Certificate): boolean {
  const { validFrom, validTo } = certificate;
  const now = wallNow();
  return parseDate(validFrom) <= now && now <= parseDate(validTo) && allowsClients(certificate);
}
