/**
 * Lists the supported environment variables, and detects unknown or corrupted variable names.
 */

import type { PeerOptions } from '../../peer/api/options.ts';
import { nearest } from '../../peer/options/checks.ts';
import { limitNames } from '../../peer/options/limits.ts';
import {
  type Environment,
  type Parser,
  parseBoolean,
  parseDuration,
  parseHomePath,
  parseNumber,
  parseSource,
  parseTrace,
  parseWord,
  refuseVariable,
} from './values.ts';

type PlainOption = Exclude<
  keyof PeerOptions,
  'limits' | 'listen' | 'logger' | 'secret' | 'tls' | 'voters'
>;

const prefix = 'LOCKMESH_';

/** Parser for each option that maps to one variable. Omitting an option here is a compile error. */
export const plainOptions: Readonly<Record<PlainOption, Parser>> = {
  advertise: String,
  allowSteal: parseBoolean,
  deadlockProbeAfter: parseDuration,
  discover: parseSource,
  discoveryDelay: parseDuration,
  id: String,
  insecure: parseBoolean,
  lease: parseDuration,
  linger: parseDuration,
  maxClockAhead: parseDuration,
  maxClockDrift: parseNumber,
  members: parseBoolean,
  mesh: String,
  prepareTimeout: parseDuration,
  queryScope: parseWord,
  quorum: parseNumber,
  replicas: parseNumber,
  stateFile: parseHomePath,
  trace: parseTrace,
  zone: String,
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

/** Returns an option's variable name: `limits.claimsMax` → `LOCKMESH_LIMITS_CLAIMS_MAX`. */
export function variableOf(option: string): string {
  return prefix + option.replaceAll(/\.|(?=[A-Z])/g, '_').toUpperCase();
}

/**
 * Rejects corrupted variable names. `node --env-file` can include a byte-order mark, or a preceding
 * line without `=`, in a name. Errors never show that line, because it may be a secret.
 */
export function requireIntactNames(env: Environment): void {
  for (const [name, text] of Object.entries(env)) {
    if (text === undefined) continue;
    // Node parses a whole UTF-16 env file into one variable with this garbled name.
    if (/^\uFFFD\uFFFD.?$/.test(name)) {
      refuseVariable(
        '--env-file',
        'the file is encoded as UTF-16, so Node ignores it. Save it as UTF-8',
      );
    }
    for (const line of name.split(/[\r\n]/)) {
      const [, meant] = /^[^\w#;/]*(?:export\s+|set\s+|env:)?(LOCKMESH_\w*)/i.exec(line) ?? [];
      if (meant !== undefined && env[meant] !== text)
        refuseVariable(meant, describeCorruptedName(name, meant));
    }
  }
}

function describeCorruptedName(name: string, meant: string): string {
  if (name.startsWith('\uFEFF')) {
    return 'the name is preceded by a byte-order mark. Save the env file as UTF-8 without a BOM';
  }
  if (name.endsWith(meant) && /[\r\n]/.test(name)) {
    const why = 'Node read the previous line of the env file as part of the variable name';
    return (
      `${why}. This happens when a line contains only spaces or has no = sign. ` +
      'Remove that line, or comment it out with #'
    );
  }
  return `the name is surrounded by extra characters. Write the line as ${meant}=value`;
}

/** Rejects unknown `LOCKMESH_` variables. Errors never show the value, which may be a secret. */
export function requireKnownNames(env: Environment): void {
  requireIntactNames(env);
  for (const [name, text] of Object.entries(env)) {
    if (text === undefined || !/^LOCKMESH_\w*$/i.test(name)) continue;
    if (variables.includes(name) || belongsToOtherProgram(name, text)) continue;
    const meant = similarVariable(name);
    const hint = meant
      ? `Did you mean ${meant}?`
      : 'See docs/options.md for the supported variables';
    refuseVariable(name, `the variable is unknown. ${hint}`);
  }
}

function belongsToOtherProgram(name: string, text: string): boolean {
  // The CLI and the simulator read these.
  if (name === 'LOCKMESH_URL' || name.startsWith('LOCKMESH_SIM_')) return true;
  // Kubernetes sets these in every pod, for each Service whose name starts with `lockmesh`.
  if (name.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(text)) return true;
  return /_SERVICE_(HOST|PORT(_\w+)?)$|_PORT_\d+_(TCP|UDP|SCTP)(_ADDR|_PORT|_PROTO)?$/.test(name);
}

/**
 * Returns the known variable that `name` resembles. Detects typos, missing words (as in `PORT`) and
 * extra words (as in `LEASE_MS`).
 */
function similarVariable(name: string): string | undefined {
  const given = name.slice(prefix.length).toUpperCase();
  const known = variables.map((variable) => variable.slice(prefix.length));
  const contains = (whole: string, part: string) => `_${whole}_`.includes(`_${part}_`);
  const similar =
    nearest(given, known) ?? known.find((one) => contains(one, given) || contains(given, one));
  return similar && prefix + similar;
}
