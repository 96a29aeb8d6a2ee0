/**
 * Reads the options that give access to a mesh: `secret` and `tls`.
 */

import { readFileSync } from 'node:fs';
import { isRecord } from '../peer/options/option-checks.ts';
import { type Environment, readVariable, refuseVariable } from './variables.ts';

/** A variable and a file have the same format, so a Secret of Kubernetes works as either. */
export function secretsFromEnv(env: Environment): readonly string[] | undefined {
  const text = readVariable(env, 'LOCKMESH_SECRET');
  if (text !== undefined && env.LOCKMESH_SECRET_FILE !== undefined) {
    refuseVariable('LOCKMESH_SECRET', 'LOCKMESH_SECRET_FILE is set, too. Unset one of them');
  }
  return (text ?? readFile(env, 'LOCKMESH_SECRET_FILE'))?.trim().split(/\s*[,\n]\s*/);
}

/** Has a member for each variable that is set. */
export function tlsFromEnv(env: Environment): { ca?: string; cert?: string; key?: string } {
  const ca = readFile(env, 'LOCKMESH_TLS_CA_FILE');
  const cert = readFile(env, 'LOCKMESH_TLS_CERT_FILE');
  const key = readFile(env, 'LOCKMESH_TLS_KEY_FILE');
  return { ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) };
}

/** An error has neither the path nor a cause, because the "path" may be the secret by mistake. */
function readFile(env: Environment, variable: string): string | undefined {
  const path = readVariable(env, variable);
  if (path === undefined) return undefined;
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    const code = isRecord(error) ? error.code : 'unknown error';
    const mend = 'Set the path of a file that this process may read';
    return refuseVariable(variable, `cannot read the file (${code}). ${mend}`);
  }
  return text.trim() === '' ? refuseVariable(variable, 'the file is empty') : text;
}
