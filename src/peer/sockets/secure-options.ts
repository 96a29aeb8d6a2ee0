/** Validates the `tls` option and converts it for inbound and outbound connections. */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { ConfigError } from '../api/errors.ts';
import type { TlsOptions } from '../api/options.ts';
import { messageOf } from '../api/thrown-values.ts';
import { ignoreErrors } from '../runtime/ignore-errors.ts';
import { isNode } from '../runtime/other-runtimes.ts';

export function secureOptions({ ca, cert, key }: TlsOptions): SecureContextOptions {
  if (ca === undefined) return { cert, key };
  return { ca: typeof ca === 'string' || Buffer.isBuffer(ca) ? ca : [...ca], cert, key };
}

/** @throws {ConfigError} if Node cannot use the certificates or the key */
export function checkTls(tls: TlsOptions): void {
  try {
    createSecureContext(secureOptions(tls));
    if (hasWrongKeyType(tls)) throw new Error('key type mismatch');
  } catch (error) {
    const why = messageOf(error);
    throw new ConfigError(
      `Cannot use the "tls" option (${why}). Check that cert, key and ca are in PEM format, and ` +
        'that the key matches the certificate',
      { field: 'tls', cause: error },
    );
  }
}

/** OpenSSL accepts a key of a different type than the certificate's, and fails each handshake. */
function hasWrongKeyType({ cert, key }: TlsOptions): boolean {
  // `setSecureContext` also passes Node's array forms on.
  if (!isNode || Array.isArray(cert) || Array.isArray(key)) return false;
  return !new X509Certificate(cert).checkPrivateKey(createPrivateKey(key));
}

/**
 * Checks that `tls` can replace the current certificates.
 *
 * @param portTls the certificates of the peer's own port, if it has one. `tls` must then neither
 * add nor remove `ca`: the port decides at startup whether to require client certificates, and
 * would trust public CAs if `ca` were removed
 * @throws {ConfigError} if `tls` is not a valid replacement
 */
export function checkRenewal(tls: TlsOptions, portTls: TlsOptions | undefined): void {
  const missing = (['cert', 'key'] as const).find((field) => !tls?.[field]);
  if (missing) refuseRenewal(`both cert and key are required, but ${missing} is missing`);
  checkTls(tls);
  if (portTls === undefined || Boolean(tls.ca) === Boolean(portTls.ca)) return;
  refuseRenewal(
    tls.ca
      ? '"ca" was passed, but this peer was started without a CA. To add a CA, ' +
          'restart the peer with tls.ca set'
      : '"ca" is required because this peer was started with tls.ca. Pass it along ' +
          'with "cert" and "key"',
  );
}

function refuseRenewal(why: string): never {
  throw new ConfigError(`Cannot set certificates: ${why}`, { field: 'tls' });
}

/** The extended key usage for client certificates (RFC 5280, section 4.2.1.12). */
const clientAuth = '1.3.6.1.5.5.7.3.2';

/** Returns whether other peers will reject `cert` when this peer dials them. */
export function isForServersOnly({ ca, cert }: TlsOptions): boolean {
  return ca !== undefined && !allowsClients(new X509Certificate(cert));
}

export function allowsClients(certificate: X509Certificate): boolean {
  // A certificate without the extended key usage extension is valid for any purpose.
  const usages: readonly string[] | undefined = certificate.keyUsage;
  return usages?.includes(clientAuth) ?? true;
}

const certificateStart = /^(?=.*-----BEGIN [A-Z\d ]*CERTIFICATE-----)/m;

/**
 * Returns whether a `ca` bundle contains no certificate, or an unreadable one. Node silently
 * ignores an unreadable certificate and the rest of its bundle.
 */
export function hasUnreadableCa({ ca }: TlsOptions): boolean {
  return [ca || []].flat().some((bundle) => {
    const parts = String(bundle).split(certificateStart);
    const certificates = parts.filter((part) => certificateStart.test(part));
    return certificates.length === 0 || !certificates.every(isCertificate);
  });
}

function isCertificate(text: string): boolean {
  return ignoreErrors(() => new X509Certificate(text)) !== undefined;
}
