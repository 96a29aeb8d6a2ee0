/**
 * Reads the `secret` and `tls` options from environment variables.
 */

import { X509Certificate } from 'node:crypto';
import { parseSecrets } from './secret-list.ts';
import { readSmallFile } from './small-file.ts';
import { type Environment, readText, refuseVariable } from './values.ts';

const secretBytesMax = 65_536;
/** Maximum size of a PEM file. A bundle of all public CAs is about 220,000 bytes. */
const pemBytesMax = 4_194_304;

/**
 * Reads the secrets from `LOCKMESH_SECRET` or from the file at `LOCKMESH_SECRET_FILE`. Both have
 * the same format, so the same Kubernetes Secret can supply either the variable or the file.
 */
export function secretsFromEnv(env: Environment): readonly string[] | undefined {
  const text = readText(env, 'LOCKMESH_SECRET');
  const variable = 'LOCKMESH_SECRET_FILE';
  if (text !== undefined) {
    if (env[variable] === undefined) return parseSecrets(text, 'LOCKMESH_SECRET');
    refuseVariable('LOCKMESH_SECRET', `${variable} is also set. Unset one of them`);
  }
  const contents = readSmallFile(env, variable, secretBytesMax);
  return contents === null ? undefined : parseSecrets(contents.trim(), variable);
}

/** Reads the TLS files. The result has a property for each variable that is set. */
export function tlsFromEnv(env: Environment): { ca?: string; cert?: string; key?: string } {
  const ca = readCertificates(env, 'LOCKMESH_TLS_CA_FILE');
  const cert = readCertificates(env, 'LOCKMESH_TLS_CERT_FILE');
  const key = readSmallFile(env, 'LOCKMESH_TLS_KEY_FILE', pemBytesMax);
  return { ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) };
}

/**
 * Reads and validates a PEM file. Without this check, Node would ignore an invalid CA certificate,
 * and then refuse every peer.
 */
function readCertificates(env: Environment, variable: string): string | null {
  const text = readSmallFile(env, variable, pemBytesMax);
  try {
    if (text !== null) new X509Certificate(text);
    return text;
  } catch {
    const fix =
      'Check that it has a -----BEGIN CERTIFICATE----- line, uses real line breaks and ' +
      'is not indented';
    return refuseVariable(variable, `the file contains no valid PEM certificate. ${fix}`);
  }
}
