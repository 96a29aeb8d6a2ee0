/**
 * Fills in the options implied by `discover`, and rejects the settings that conflict with it.
 */

import { isRecord } from '../../peer/codec/shapes.ts';
import type { RawOptions } from '../../peer/options/checks.ts';
import { sourceOf } from '../../peer/options/resolve-discovery.ts';
import { type Environment, refuseVariable } from './values.ts';

interface Exclusion {
  readonly why: string;
  /** For each excluded option, a pattern that matches its environment variables. */
  readonly patterns: Readonly<Record<string, RegExp>>;
}

const excluded: Exclusion = {
  why: 'When you use discovery, IDs and voters are chosen automatically',
  patterns: {
    voters: /^LOCKMESH_(VOTERS|STATEFULSET_(NAME|PORT|SERVICE|SIZE))$/,
    id: /^LOCKMESH_ID$/,
    quorum: /^LOCKMESH_QUORUM$/,
    replicas: /^LOCKMESH_REPLICAS$/,
    stateFile: /^LOCKMESH_STATE_FILE$/,
  },
};

const excludedBySingleHost: Exclusion = {
  why: 'In single-host mode, peers connect through socket files',
  patterns: {
    advertise: /^LOCKMESH_ADVERTISE$/,
    listen: /^LOCKMESH_LISTEN_(HOST|PORT)$/,
    tls: /^LOCKMESH_TLS_(CA|CERT|KEY)_FILE$/,
  },
};

/**
 * Checks for settings that conflict with `discover`, and returns the options to merge into
 * `options`. The result is `{ listen }`, with `listen.port` defaulting to the port in `discover`.
 * It is empty if `discover` has no port, `listen` is not an object, or `listen.server` is set.
 *
 * @throws {ConfigError} if `discover` is invalid, or a conflict involves an environment variable
 */
export function discoveryFromEnv(env: Environment, options: RawOptions): RawOptions {
  const source = sourceOf(options.discover);
  refuseConflicts(env, options, excluded);
  if (source.kind === 'folder') refuseConflicts(env, options, excludedBySingleHost);
  const { listen } = options;
  if (!('port' in source) || !isRecord(listen) || listen.server !== undefined) return {};
  return { listen: { ...listen, port: listen.port ?? source.port } };
}

function refuseConflicts(
  env: Environment,
  options: RawOptions,
  { why, patterns }: Exclusion,
): void {
  const isByVariable = env.LOCKMESH_DISCOVER !== undefined;
  const fix = 'Remove one of the two settings';
  const names = Object.keys(env).filter((name) => env[name] !== undefined);
  for (const [option, pattern] of Object.entries(patterns)) {
    const variable = names.find((name) => pattern.test(name));
    if (variable !== undefined) {
      const other = isByVariable ? 'LOCKMESH_DISCOVER' : 'the "discover" option';
      refuseVariable(variable, `${other} is also set. ${why}. ${fix}`);
    }
    if (isByVariable && options[option] !== undefined) {
      refuseVariable('LOCKMESH_DISCOVER', `the ${option} option is also set. ${why}. ${fix}`);
    }
  }
}
