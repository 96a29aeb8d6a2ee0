/** Builds the peer options for `lockmesh run` from flags and a service's environment variables. */

import type { PeerOptions } from '../../../peer/api/options.ts';
import { messageOf } from '../../../peer/api/thrown-values.ts';
import { isDirectoryPath } from '../../../peer/options/directory-path.ts';
import type { Identity } from '../../../peer/options/resolve-discovery.ts';
import { newIdentity } from '../../../peer/runtime/identity.ts';
import { peerId } from '../../../protocol/model/ids.ts';
import { optionsFromEnv } from '../../env/options-from-env.ts';
import type { Environment } from '../../env/values.ts';
import { requireIntactNames, variableOf } from '../../env/variables.ts';
import { runIdPrefix } from '../../report/findings-model.ts';
import type { MeshFlags } from '../access.ts';
import { Failure } from '../failure.ts';

export interface RunFlags extends Omit<MeshFlags, 'json' | 'timeout' | 'url'> {
  readonly voters?: string;
  readonly mesh?: string;
  readonly lease?: string;
  readonly timeout?: number;
  readonly shared?: true;
  readonly ifAvailable?: true;
}

export const seeHelp = 'See: npx lockmesh run --help';

const flagsWithVariables = [
  'discover',
  'voters',
  'mesh',
  'lease',
  'secretFile',
  'tlsCaFile',
  'tlsCertFile',
  'tlsKeyFile',
] as const;

/** Variables specific to one instance. Reusing them would take over its vote or its files. */
const instanceVariables = /^LOCKMESH_(ADVERTISE|ID|STATE_FILE|TRACE|LINGER|MEMBERS)$/;
const fixedVoterVariables = /^LOCKMESH_(VOTERS|STATEFULSET_\w+|QUORUM|REPLICAS)$/;
const discoveryVariables = /^LOCKMESH_(DISCOVER|DISCOVERY_DELAY|ZONE)$/;
const listenVariables = /^LOCKMESH_LISTEN_/;

export function newRunIdentity(): Identity {
  const { id, zone } = newIdentity();
  return { id: peerId(runIdPrefix + id), zone };
}

export function readOptions(flags: RunFlags): PeerOptions {
  const flagEnv: Environment = Object.fromEntries(
    flagsWithVariables.flatMap((flag) => (flag in flags ? [[variableOf(flag), flags[flag]]] : [])),
  );
  try {
    requireIntactNames(process.env);
    // If the service sets `advertise`, its listen port is mapped for that instance, so
    // `lockmesh run` must not listen on that port.
    const mapped = process.env.LOCKMESH_ADVERTISE === undefined ? [] : [/^LOCKMESH_LISTEN_PORT$/];
    const ignored = [instanceVariables, ...mapped, ...overriddenBy(flags)];
    const env = { ...without(process.env, ignored), ...flagEnv };
    // Add a missing unit to avoid a second warning. The flag's parser has already checked the unit.
    if (/^\d+$/.test(flags.lease ?? '')) env.LOCKMESH_LEASE = `${flags.lease}ms`;
    // `--secret` is used verbatim, as in the other commands.
    const own = { secret: flags.secret, logger: false } as const;
    if (env.LOCKMESH_DISCOVER !== undefined) return optionsFromEnv(own, env);
    return memberOptions(own, env);
  } catch (error) {
    if (error instanceof Failure) throw error;
    const what = messageOf(error).replace(/LOCKMESH_(\w+)/g, (variable, words: string) => {
      const isFlag = variable in flagEnv || (words === 'SECRET' && flags.secret !== undefined);
      return isFlag ? `--${words.toLowerCase().replaceAll('_', '-')}` : variable;
    });
    throw new Failure('usage', what, seeHelp);
  }
}

function overriddenBy({ discover, secret, secretFile, voters }: RunFlags): readonly RegExp[] {
  return [
    ...(discover === undefined ? [] : [fixedVoterVariables, listenVariables]),
    ...(isDirectoryPath(discover ?? '') ? [/^LOCKMESH_TLS_/] : []),
    ...(voters === undefined ? [] : [discoveryVariables, /^LOCKMESH_STATEFULSET_/]),
    ...((secret ?? secretFile) === undefined ? [] : [/^LOCKMESH_SECRET(_FILE)?$/]),
  ];
}

/** Returns the options to join fixed voters, as a member that has a new ID and does not listen. */
function memberOptions(own: PeerOptions, env: Environment): PeerOptions {
  const isStatefulSet = env.LOCKMESH_STATEFULSET_NAME !== undefined;
  // Reject a single-process mesh, because its lock would not exclude any other process.
  if (!isStatefulSet && /^alone$/i.test(env.LOCKMESH_VOTERS?.trim() ?? 'alone')) {
    const fix =
      'Set --discover or --voters to the same value that your other peers use. ' +
      'On a single host, you can use any directory that you own, for example: --discover ~/.locks';
    throw new Failure('usage', 'No mesh specified', fix);
  }
  const port = isStatefulSet
    ? (env.LOCKMESH_STATEFULSET_PORT ?? env.LOCKMESH_LISTEN_PORT)
    : undefined;
  const member = { ...own, id: newRunIdentity().id, members: true };
  const memberEnv = without(env, [listenVariables]);
  return optionsFromEnv(member, { ...memberEnv, ...(port && { LOCKMESH_STATEFULSET_PORT: port }) });
}

function without(env: Environment, patterns: readonly RegExp[]): Environment {
  const isKept = (name: string): boolean => !patterns.some((pattern) => pattern.test(name));
  return Object.fromEntries(Object.entries(env).filter(([name]) => isKept(name)));
}
