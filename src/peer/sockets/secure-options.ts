/**
 * Converts and checks the option `tls`, for inbound and outbound connections.
 */

import { X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { ConfigError } from '../api/errors.ts';
import type { TlsOptions } from '../api/options.ts';
import { messageOf } from '../options/option-checks.ts';

export function secureOptions({ ca, cert, key }: TlsOptions): SecureContextOptions {
  if (ca === undefined) return { cert, key };
  return { ca: typeof ca === 'string' || Buffer.isBuffer(ca) ? ca : [...ca], cert, key };
}

/** @throws {ConfigError} if Node cannot use it */
export function checkTls(tls: TlsOptions): void {
  try {
    createSecureContext(secureOptions(tls));
  } catch (error) {
    const why = messageOf(error);
    throw new ConfigError(
      `Cannot use tls: cert, key and ca must be PEM, and key must match cert. Node reports: ${why}`,
      { field: 'tls', cause: error },
    );
  }
}

/** The extended key usage of certificates for clients (RFC 5280, section 4.2.1.12). */
const clientAuth = '1.3.6.1.5.5.7.3.2';

/** Whether other peers will refuse `cert` when this peer dials them. */
export function isForServersOnly({ ca, cert }: TlsOptions): boolean {
  // Without this extension, a certificate serves any purpose.
  const usages: readonly string[] | undefined = new X509Certificate(cert).keyUsage;
  return ca !== undefined && usages?.includes(clientAuth) === false;
}
