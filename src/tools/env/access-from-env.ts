/**
 * Reads the `secret` and `tls` options from environment variables.
 */

import { isUtf8 } from 'node:buffer';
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
  const bytes = readSmallFile(env, variable, secretBytesMax);
  if (bytes === null) return undefined;
  if (isUtf8(bytes)) return parseSecrets(bytes.toString().trim(), variable);
  const fix = 'Save it as UTF-8, or generate a secret with: npx lockmesh keygen';
  return refuseVariable(variable, `the file is not UTF-8 text. ${fix}`);
}

/** Reads the TLS files. The result has a property for each variable that is set. */
export function tlsFromEnv(env: Environment): { ca?: string; cert?: string; key?: string } {
  const ca = readCertificates(env, 'LOCKMESH_TLS_CA_FILE');
  const cert = readCertificates(env, 'LOCKMESH_TLS_CERT_FILE');
  const key = readSmallFile(env, 'LOCKMESH_TLS_KEY_FILE', pemBytesMax)?.toString();
  return { ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) };
}

/**
 * Reads and validates a PEM file. Without this check, Node would ignore an invalid CA certificate,
 * and then refuse every peer.
 */
function readCertificates(env: Environment, variable: string): string | undefined {
  const text = readSmallFile(env, variable, pemBytesMax)?.toString();
  try {
    if (text !== undefined) new X509Certificate(text);
    return text;
  } catch {
    const fix =
      'Check that it has a -----BEGIN CERTIFICATE----- line, uses real line breaks and ' +
      'is not indented';
    return refuseVariable(variable, `the file contains no valid PEM certificate. ${fix}`);
  }
}
