/**
 * Turns environment variables into options, which then pass the checks of `createPeer`.
 */

import { ConfigError } from '../../peer/api/errors.ts';
import type { PeerOptions } from '../../peer/api/options.ts';
import { isRecord, type RawOptions } from '../../peer/options/checks.ts';
import { limitNames } from '../../peer/options/limits.ts';
import { resolveOptions } from '../../peer/options/resolve-options.ts';
import { secretsFromEnv, tlsFromEnv } from './access-from-env.ts';
import { discoveryFromEnv } from './discovery-from-env.ts';
import {
  type Environment,
  type Parser,
  parseHost,
  parseNumber,
  readVariable,
  refuseVariable,
} from './values.ts';
import { plainOptions, requireKnownNames, variableOf, variables } from './variables.ts';
import { votersFromEnv } from './voters-from-env.ts';

/**
 * Reads the options of `createPeer` from variables such as `LOCKMESH_DISCOVER` and
 * `LOCKMESH_SECRET`. It needs `discover` or `voters`. For a mesh of one process, set
 * `LOCKMESH_VOTERS=alone`.
 *
 * @param defaults options from your code. A variable overrides its option
 * @param env the variables; by default `process.env`
 * @throws {ConfigError} if a variable is unknown, empty, invalid or missing. The `field` of the
 * error is the name of the variable. The error never contains a secret
 * @throws `TypeError` for invalid arguments
 * @example
 * ```ts
 * import { optionsFromEnv } from 'lockmesh/env';
 *
 * // In a service: await createPeer(optionsFromEnv({ mesh: 'billing' }))
 * const env = { LOCKMESH_DISCOVER: '/run/billing/locks', LOCKMESH_LEASE: '5000' };
 * const options = optionsFromEnv({ mesh: 'billing', lease: 20_000 }, env);
 * console.log(options); // => { mesh: 'billing', lease: 5_000, discover: '/run/billing/locks' }
 * ```
 */
export function optionsFromEnv(
  defaults: PeerOptions = {},
  env: Environment = process.env,
): PeerOptions {
  requireArguments(defaults, env);
  requireKnownNames(env);
  const limits = Object.fromEntries(limitNames.map((limit) => [limit, parseNumber]));
  const groups = [
    ['limits', readOptions(env, limits, 'limits.')],
    ['listen', readOptions(env, { host: parseHost, port: parseNumber }, 'listen.')],
    ['tls', tlsFromEnv(env)],
  ] as const;
  const options: Record<string, unknown> = { ...defaults, ...readOptions(env, plainOptions) };
  for (const [group, values] of groups) {
    if (Object.keys(values).length > 0) options[group] = { ...defaults[group], ...values };
  }
  const secrets = secretsFromEnv(env);
  if (secrets !== undefined) options.secret = secrets.length === 1 ? secrets[0] : secrets;
  const placeFromEnv = options.discover === undefined ? votersFromEnv : discoveryFromEnv;
  try {
    resolveOptions(Object.assign(options, placeFromEnv(env, options)));
  } catch (error) {
    blameVariable(error, env);
  }
  return options;
}

function requireArguments(defaults: unknown, env: unknown): void {
  const isVariable = (name: string) => /^[A-Z_]+$/.test(name);
  if (isRecord(env) && isRecord(defaults) && !Object.keys(defaults).some(isVariable)) return;
  const wanted = 'options first and variables second, as in optionsFromEnv({}, process.env)';
  throw new TypeError(`Cannot read options: pass ${wanted}`);
}

function readOptions(env: Environment, parsers: Record<string, Parser>, path = ''): RawOptions {
  const options: Record<string, unknown> = {};
  for (const [option, parse] of Object.entries(parsers)) {
    const variable = variableOf(path + option);
    const text = readVariable(env, variable);
    if (text !== undefined) options[option] = parse(text, variable);
  }
  return options;
}

/** Throws the error of an option again, with the name of its variable. */
function blameVariable(error: unknown, env: Environment): never {
  if (!(error instanceof ConfigError) || variables.includes(error.field)) throw error;
  const variable = variableToMend(error.field, env);
  if (!variables.includes(variable)) throw error;
  const why = error.message.replace('Cannot create peer: ', '');
  // A URL may contain the password of a proxy.
  const showsUrl = error.field.startsWith('voters.');
  return refuseVariable(variable, showsUrl ? why.replace(/, received .*/, '') : why);
}

function variableToMend(field: string, env: Environment): string {
  if (field.includes('voters')) {
    return env.LOCKMESH_STATEFULSET_NAME ? 'LOCKMESH_STATEFULSET_NAME' : 'LOCKMESH_VOTERS';
  }
  if (field.startsWith('secret')) {
    return env.LOCKMESH_SECRET_FILE ? 'LOCKMESH_SECRET_FILE' : 'LOCKMESH_SECRET';
  }
  if (field.startsWith('tls.')) return `${variableOf(field)}_FILE`;
  if (field === 'listen') {
    return env.LOCKMESH_LISTEN_HOST ? 'LOCKMESH_LISTEN_HOST' : 'LOCKMESH_LISTEN_PORT';
  }
  // The lease is also refused if it is too short for prepareTimeout.
  const isTimeout = field === 'lease' && !env.LOCKMESH_LEASE && env.LOCKMESH_PREPARE_TIMEOUT;
  return isTimeout ? 'LOCKMESH_PREPARE_TIMEOUT' : variableOf(field);
}
