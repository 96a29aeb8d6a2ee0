/**
 * Reads the option `voters`: from a list, or from the description of a StatefulSet.
 */

import { ConfigError } from '../../peer/api/errors.ts';
import { describeValue } from '../../peer/api/words.ts';
import { isRecord, type RawOptions } from '../../peer/options/checks.ts';
import { isList } from '../../peer/options/voter-url.ts';
import { votersMax } from '../../protocol/model/configuration.ts';
import { type Environment, parseList, readVariable, refuseVariable } from './values.ts';

const example = 'a=ws://10.0.0.1:7400,b=ws://10.0.0.2:7400,c=ws://10.0.0.3:7400';
const defaultPort = 7400;

type StatefulSet = RawOptions & { readonly voters: Readonly<Record<string, string>> };

/** Returns `voters`, and for a StatefulSet also the `id` and `listen` that `options` lack. */
export function votersFromEnv(env: Environment, options: RawOptions): RawOptions {
  const list = readVariable(env, 'LOCKMESH_VOTERS');
  const ofSet = variableOfSet(env);
  if (ofSet !== undefined) {
    if (list === undefined) return readStatefulSet(env, options);
    return refuseVariable(
      'LOCKMESH_VOTERS',
      `${ofSet} is also set, and the two variables cannot be combined. Unset one of them`,
    );
  }
  if (list !== undefined) return { voters: parseVoters(list) };
  if (options.voters !== undefined) return {};
  // If the variables got lost, each instance would be a mesh of one, and grant every lock.
  const message =
    'Neither LOCKMESH_DISCOVER nor LOCKMESH_VOTERS is set. Set LOCKMESH_DISCOVER so that the ' +
    'instances can find each other. Use a DNS name such as billing-peers:7400, or a directory ' +
    'such as ~/.billing-locks. To use fixed voters instead, set LOCKMESH_VOTERS to a list such ' +
    `as ${example}, or to "alone" for a single-process mesh`;
  throw new ConfigError(message, { field: 'LOCKMESH_VOTERS' });
}

/** The URLs for a command, in the order in which it tries them. */
export function voterUrlsFromEnv(env: Environment, tls: unknown): readonly string[] {
  const list = readVariable(env, 'LOCKMESH_VOTERS');
  if (list !== undefined) return Object.values(parseVoters(list) ?? {});
  if (variableOfSet(env) === undefined) return [];
  const { id, voters } = readStatefulSet(env, { id: readVariable(env, 'LOCKMESH_ID'), tls });
  const urls = Object.values(voters);
  // The voter of this pod answers even if DNS is the fault. A certificate needs the real name.
  const isLocal = tls === undefined && env.LOCKMESH_LISTEN_HOST === undefined;
  if (!isLocal || !Object.hasOwn(voters, String(id))) return urls;
  const port = readVariable(env, 'LOCKMESH_LISTEN_PORT') ?? readPort(env, {});
  return [`ws://127.0.0.1:${port}`, ...urls];
}

function variableOfSet(env: Environment): string | undefined {
  return ['NAME', 'SERVICE', 'SIZE', 'PORT']
    .map((part) => `LOCKMESH_STATEFULSET_${part}`)
    .find((variable) => env[variable] !== undefined);
}

/** Never shows an entry, because a URL may contain the password of a proxy. */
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

/** The port of a shared server is unknown here, so then the variable has no default. */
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
