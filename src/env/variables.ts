/**
 * The names of the environment variables, and how their texts become values.
 */

import { ConfigError } from '../peer/api/errors.ts';
import type { PeerOptions } from '../peer/api/options.ts';
import { limitNames } from '../peer/options/limits.ts';
import { describeValue, nearest } from '../peer/options/option-checks.ts';

/** Environment variables by name, as in `process.env`. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** Leaves an invalid text unchanged, so that the check of the option refuses and shows it. */
export type Parser = (text: string) => unknown;

type PlainOption = Exclude<
  keyof PeerOptions,
  'limits' | 'listen' | 'logger' | 'secret' | 'tls' | 'voters'
>;

const prefix = 'LOCKMESH_';

/** The type makes the compiler ask for a variable when an option is added. */
export const plainOptions: Readonly<Record<PlainOption, Parser>> = {
  allowSteal: parseBoolean,
  deadlockProbeAfter: parseNumber,
  id: String,
  insecure: parseBoolean,
  lease: parseNumber,
  linger: parseNumber,
  maxClockAhead: parseNumber,
  maxClockDrift: parseNumber,
  members: parseBoolean,
  mesh: String,
  prepareTimeout: parseNumber,
  queryScope: String,
  quorum: parseNumber,
  replicas: parseNumber,
  stateFile: String,
  trace: String,
};

export const variables: readonly string[] = [
  ...Object.keys(plainOptions).map(variableOf),
  ...limitNames.map((limit) => variableOf(`limits.${limit}`)),
  'LOCKMESH_LISTEN_HOST',
  'LOCKMESH_LISTEN_PORT',
  'LOCKMESH_SECRET',
  'LOCKMESH_SECRET_FILE',
  'LOCKMESH_STATEFULSET_NAME',
  'LOCKMESH_STATEFULSET_PORT',
  'LOCKMESH_STATEFULSET_SERVICE',
  'LOCKMESH_STATEFULSET_SIZE',
  'LOCKMESH_TLS_CA_FILE',
  'LOCKMESH_TLS_CERT_FILE',
  'LOCKMESH_TLS_KEY_FILE',
  'LOCKMESH_VOTERS',
];

/** `limits.claimsMax` → `LOCKMESH_LIMITS_CLAIMS_MAX`. */
export function variableOf(option: string): string {
  return prefix + option.replaceAll(/\.|(?=[A-Z])/g, '_').toUpperCase();
}

export function parseNumber(text: string): number | string {
  return /^(\d+(\.\d+)?|Infinity)$/.test(text) ? Number(text) : text;
}

function parseBoolean(text: string): boolean | string {
  return text === 'true' || text === 'false' ? text === 'true' : text;
}

/** @throws {ConfigError} always */
export function refuseVariable(variable: string, why: string): never {
  throw new ConfigError(`Check ${variable}: ${why}`, { field: variable });
}

/** Refuses an empty variable, because that is usually a template with a missing value. */
export function readVariable(env: Environment, variable: string): string | undefined {
  const text = env[variable]?.trim();
  if (text !== '') return text;
  return refuseVariable(variable, 'the variable is empty. Give it a value, or unset it');
}

/** Never shows the value of an unknown variable, which may be a secret. */
export function requireKnownNames(env: Environment): void {
  for (const [name, text] of Object.entries(env)) {
    if (text === undefined || !name.toUpperCase().startsWith(prefix)) continue;
    if (variables.includes(name) || isOfOtherProgram(name, text)) continue;
    const meant = similarVariable(name);
    const hint = meant ? `Perhaps ${meant} was meant` : 'docs/options.md lists the variables';
    const shown = /^\w+$/.test(name) ? name : describeValue(name);
    refuseVariable(shown, `the variable is unknown. ${hint}`);
  }
}

function isOfOtherProgram(name: string, text: string): boolean {
  // The commands and the simulator read these.
  if (name === 'LOCKMESH_URL' || name.startsWith('LOCKMESH_SIM_')) return true;
  // Kubernetes sets these in each pod, for each Service whose name begins with `lockmesh`.
  if (name.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(text)) return true;
  return /_SERVICE_(HOST|PORT(_\w+)?)$|_PORT_\d+_(TCP|UDP|SCTP)(_ADDR|_PORT|_PROTO)?$/.test(name);
}

/** Finds wrong letters, missing words as in `PORT`, and extra words as in `LEASE_MS`. */
function similarVariable(name: string): string | undefined {
  const given = name.slice(prefix.length).toUpperCase();
  const known = variables.map((variable) => variable.slice(prefix.length));
  const contains = (whole: string, part: string) => `_${whole}_`.includes(`_${part}_`);
  const similar =
    nearest(given, known) ?? known.find((one) => contains(one, given) || contains(given, one));
  return similar && prefix + similar;
}
