/**
 * Turns environment variables into options, which then pass the checks of `createPeer`.
 */

import { ConfigError } from '../../peer/api/errors.ts';
import type { PeerOptions } from '../../peer/api/options.ts';
import { isRecord, type RawOptions } from '../../peer/options/checks.ts';
import { limitNames } from '../../peer/options/limits.ts';
import { aloneOptions } from '../../peer/options/meant-alone.ts';
import { resolveOptions } from '../../peer/options/resolve-options.ts';
import { secretsFromEnv, tlsFromEnv } from './access-from-env.ts';
import { discoveryFromEnv } from './discovery-from-env.ts';
import { warnOfMissingUnits } from './missing-units.ts';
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
 * `LOCKMESH_VOTERS=alone`. The values must pass the checks of `createPeer`.
 *
 * ### Formats
 *
 * - A time is milliseconds, or has a unit: `5000`, `500ms`, `10s`, `2m`, `1h`. Node prints a
 *   warning for a small number without a unit, such as `60`.
 * - A number is written as `100000`, `100_000` or `1e+06`.
 * - A switch is `true`, `yes`, `on` or `1`, or else `false`, `no`, `off` or `0`, in any case.
 *   `LOCKMESH_TRACE=false` turns off a trace that your code sets.
 * - An address is written as `10.0.0.1:7400` or `[fd00::1]:7400`.
 * - A list has commas or line breaks between its entries.
 * - A file for `tls` has at most 4 MiB of PEM. That file, or the file of the secret, may be a pipe
 *   that ends within 30 s.
 *
 * ### Limits
 *
 * Each of the `limits` has a variable: `LOCKMESH_LIMITS_BACKLOG_BYTES_MAX`,
 * `LOCKMESH_LIMITS_CLAIMS_MAX`, `LOCKMESH_LIMITS_ELECTIONS_MAX`, `LOCKMESH_LIMITS_ENDINGS_MAX`,
 * `LOCKMESH_LIMITS_ENTRIES_MAX`, `LOCKMESH_LIMITS_IDLE_RESOURCES_MAX`,
 * `LOCKMESH_LIMITS_LOOK_AHEAD`, `LOCKMESH_LIMITS_MEMBERS_MAX`, `LOCKMESH_LIMITS_RECORD_BYTES_MAX`,
 * `LOCKMESH_LIMITS_RECORDS_MAX`, `LOCKMESH_LIMITS_STRANGERS_MAX`,
 * `LOCKMESH_LIMITS_TRACE_BACKLOG_BYTES_MAX`, `LOCKMESH_LIMITS_TRACE_FILE_BYTES_MAX`,
 * `LOCKMESH_LIMITS_WAITERS_MAX`.
 *
 * ### Secrets
 *
 * `LOCKMESH_SECRET` is a list of up to four secrets. Or `LOCKMESH_SECRET_FILE` names a file with
 * that list, in at most 65,536 bytes of UTF-8. A running peer does not read them again. White space
 * around a secret and a byte-order mark are ignored.
 *
 * **Each entry opens the mesh,** even a title such as `production`. So keep only secrets there.
 *
 * - On a single line, a passphrase may contain spaces and `#`. To rotate it, write `OLD,NEW`
 *   without a space. Quotes, JSON, keys in brackets, a comment, a note after a key, the name of a
 *   variable, the error of a shell and control characters are refused.
 * - Among several lines, a note is refused. That is a line with white space within, or one that
 *   begins with `#`, `;` or `//`. Node prints a warning for any other line that does not look like
 *   a generated key.
 * - A placeholder, such as `undefined` or `${LOCKMESH_SECRET}`, is refused also in the option
 *   `secret`.
 *
 * lockmesh repairs no text, because the result would differ from the secret of the running peers.
 * If those have quotes in their secret, unset the variable, and rotate the secret in your code:
 * `secret: ['"OLD"', 'NEW']`.
 *
 * `node --env-file` ends an unquoted value at `#`, and lockmesh cannot notice that. The keys of
 * `npx lockmesh keygen` contain no `#`.
 *
 * ### The voters of a StatefulSet
 *
 * For fixed voters in Kubernetes, set these instead of `LOCKMESH_VOTERS`, on voters and members:
 *
 * - `LOCKMESH_STATEFULSET_NAME`: the name of the StatefulSet, such as `billing`.
 * - `LOCKMESH_STATEFULSET_SERVICE`: its `serviceName`, such as `billing-peers`. From another
 *   namespace, add the namespace of the voters: `billing-peers.shop`.
 * - `LOCKMESH_STATEFULSET_SIZE`: its `replicas`.
 * - `LOCKMESH_STATEFULSET_PORT`: the port of the voters. The default is the port of `listen`, or
 *   7400. With `listen.server`, you must set it.
 *
 * The first voter is then `billing-0`, at `ws://billing-0.billing-peers:7400`. The default `id` is
 * `HOSTNAME`. If that is not the name of the pod, set `LOCKMESH_ID`. The commands read these
 * variables too, but need `LOCKMESH_URL` if the voters listen under a `path`.
 *
 * ### Refused variables
 *
 * - An empty variable, or an empty entry of a list. Unset a variable to get its default.
 * - Text that a shell or a template should have replaced: quotes, a `# comment`, `~/`, `$HOME`,
 *   `${NAME}`, `undefined` or `<no value>`. `docker --env-file` keeps quotes. Only
 *   `LOCKMESH_DISCOVER` may begin with `~/`.
 * - An ambiguous number, such as `100.000` or `0,05`.
 * - A name that `node --env-file` has joined with a byte-order mark, or with the line before it.
 * - An unknown name that begins with `LOCKMESH_`. The function ignores `LOCKMESH_URL`,
 *   `LOCKMESH_SIM_…`, and what Kubernetes sets for a Service, such as `LOCKMESH_SERVICE_HOST`.
 *
 * ### The call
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
 * const env = { LOCKMESH_DISCOVER: '~/.billing-locks', LOCKMESH_LEASE: '5000' };
 * const options = optionsFromEnv({ mesh: 'billing', lease: 20_000 }, env);
 * console.log(options); // => { mesh: 'billing', lease: 5_000, discover: '~/.billing-locks' }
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
  if (options.discover === undefined && options.voters === undefined) aloneOptions.add(options);
  warnOfMissingUnits(env);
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
