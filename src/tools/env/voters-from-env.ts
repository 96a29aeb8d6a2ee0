/**
 * Builds the `voters` option from environment variables that either list the voters or describe a
 * Kubernetes StatefulSet.
 */

import { ConfigError } from '../../peer/api/errors.ts';
import { describeValue } from '../../peer/api/words.ts';
import { isRecord } from '../../peer/codec/shapes.ts';
import type { RawOptions } from '../../peer/options/checks.ts';
import { isList } from '../../peer/options/voter-url.ts';
import { votersMax } from '../../protocol/model/configuration.ts';
import { type Environment, parseList, readVariable, refuseVariable } from './values.ts';

const example = 'a=ws://10.0.0.1:7400,b=ws://10.0.0.2:7400,c=ws://10.0.0.3:7400';
const defaultPort = 7400;

type StatefulSet = RawOptions & { readonly voters: Readonly<Record<string, string>> };

/** Returns `voters`. For a StatefulSet, also returns `id` and `listen` with defaults filled in. */
export function votersFromEnv(env: Environment, options: RawOptions): RawOptions {
  const list = readVariable(env, 'LOCKMESH_VOTERS');
  const statefulSetVariable = findStatefulSetVariable(env);
  if (statefulSetVariable !== undefined) {
    if (list === undefined) return readStatefulSet(env, options);
    return refuseVariable(
      'LOCKMESH_VOTERS',
      `${statefulSetVariable} is also set, and the two variables cannot be combined. ` +
        'Unset one of them',
    );
  }
  if (list !== undefined) return { voters: parseVoters(list) };
  if (options.voters !== undefined) return {};
  // There is no default: if the variables were missing by mistake, each instance would form its own
  // mesh and grant every lock.
  const message =
    'Neither LOCKMESH_DISCOVER nor LOCKMESH_VOTERS is set. Set LOCKMESH_DISCOVER so that the ' +
    'instances can find each other. Use a DNS name such as billing-peers:7400, or a directory ' +
    'such as ~/.billing-locks. To use fixed voters instead, set LOCKMESH_VOTERS to a list such ' +
    `as ${example}, or to "alone" for a single-process mesh`;
  throw new ConfigError(message, { field: 'LOCKMESH_VOTERS' });
}

/** Returns the voter URLs for the CLI, in the order in which it should try them. */
export function voterUrlsFromEnv(env: Environment, tls: unknown): readonly string[] {
  const list = readVariable(env, 'LOCKMESH_VOTERS');
  if (list !== undefined) return Object.values(parseVoters(list) ?? {});
  if (findStatefulSetVariable(env) === undefined) return [];
  const { id, voters } = readStatefulSet(env, { id: readVariable(env, 'LOCKMESH_ID'), tls });
  const urls = Object.values(voters);
  // Try this pod's own voter over loopback first, because that works even if DNS is broken. With
  // TLS, loopback is not an option: the certificate needs the real hostname.
  const isLocal = tls === undefined && env.LOCKMESH_LISTEN_HOST === undefined;
  if (!isLocal || !Object.hasOwn(voters, String(id))) return urls;
  const port = readVariable(env, 'LOCKMESH_LISTEN_PORT') ?? readPort(env, {});
  return [`ws://127.0.0.1:${port}`, ...urls];
}

function findStatefulSetVariable(env: Environment): string | undefined {
  return ['NAME', 'SERVICE', 'SIZE', 'PORT']
    .map((part) => `LOCKMESH_STATEFULSET_${part}`)
    .find((variable) => env[variable] !== undefined);
}

/** Parses `id=url` entries. Errors never show a URL, because it may contain a proxy password. */
function parseVoters(list: string): Record<string, string> | undefined {
  if (list.toLowerCase() === 'alone') return undefined;
  const voters = new Map<string, string>();
  for (const [index, entry] of parseList(list, 'LOCKMESH_VOTERS').entries()) {
    if (isList(entry.slice(entry.indexOf('=') + 1)) || entry.endsWith(';')) {
      const why = `entry ${index + 1} has an invalid separator (such as "\\n", ";" or a space)`;
      refuseVariable('LOCKMESH_VOTERS', `${why}. Use commas, as in ${example}`);
    }
    const [, id, url] = /^([\w.-]+)=(\S+)$/.exec(entry) ?? [];
    if (id === undefined || url === undefined) {
      refuseVariable(
        'LOCKMESH_VOTERS',
        `entry ${index + 1} must have the form id=url, as in ${example}`,
      );
    }
    if (voters.has(id)) {
      refuseVariable('LOCKMESH_VOTERS', `voter ${id} is listed twice. Give each voter a unique ID`);
    }
    voters.set(id, url);
  }
  return Object.fromEntries(voters);
}

function readStatefulSet(env: Environment, options: RawOptions): StatefulSet {
  const listen = isRecord(options.listen) ? options.listen : {};
  const name = readDnsName(env, 'LOCKMESH_STATEFULSET_NAME');
  const service = readDnsName(env, 'LOCKMESH_STATEFULSET_SERVICE');
  const size = readCount(env, 'LOCKMESH_STATEFULSET_SIZE', votersMax);
  const port = readPort(env, listen);
  const scheme = options.tls === undefined ? 'ws' : 'wss';
  const urlOf = (pod: string) => `${scheme}://${pod}.${service}:${port}${listen.path ?? ''}`;
  const pods = Array.from({ length: size }, (_, index) => `${name}-${index}`);
  const id = options.id ?? env.HOSTNAME;
  const needsPort = listen.server === undefined && pods.some((pod) => pod === id);
  return {
    id,
    voters: Object.fromEntries(pods.map((pod) => [pod, urlOf(pod)])),
    ...(needsPort && { listen: { ...listen, port: listen.port ?? port } }),
  };
}

/**
 * Returns the voters' port. With `listen.server`, the port is unknown here, so
 * `LOCKMESH_STATEFULSET_PORT` is required.
 */
function readPort(env: Environment, listen: RawOptions): unknown {
  if (env.LOCKMESH_STATEFULSET_PORT !== undefined || listen.server !== undefined) {
    return readCount(env, 'LOCKMESH_STATEFULSET_PORT', 65_535);
  }
  if (env.LOCKMESH_LISTEN_PORT !== undefined) return readCount(env, 'LOCKMESH_LISTEN_PORT', 65_535);
  return listen.port ?? defaultPort;
}

function readDnsName(env: Environment, variable: string): string {
  const text = readVariable(env, variable);
  if (text !== undefined && /^[a-z\d][a-z\d-]*(\.[a-z\d][a-z\d-]*)*$/.test(text)) return text;
  return refuseValue(variable, 'a lowercase DNS name (such as billing)', text);
}

function readCount(env: Environment, variable: string, max: number): number {
  const text = readVariable(env, variable);
  if (text !== undefined && /^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
  return refuseValue(variable, `an integer from 1 to ${max}`, text);
}

function refuseValue(variable: string, wanted: string, text: string | undefined): never {
  if (text === undefined) refuseVariable(variable, `the variable is not set. Set it to ${wanted}`);
  return refuseVariable(variable, `the value must be ${wanted}, received ${describeValue(text)}`);
}
