/**
 * Decides whether a peer may run standalone. Such a peer grants every lock to itself, so it must
 * not be the result of a missing environment variable or a forgotten option.
 */

import { ConfigError } from '../api/errors.ts';
import type { PeerOptions } from '../api/options.ts';
import { isOneOfWorkers, singleHostExample } from './cluster-worker.ts';

/** The objects that `optionsFromEnv` has returned for `LOCKMESH_VOTERS=alone`. */
export const aloneOptions: WeakSet<object> = new WeakSet();

export function isExplicitlyAlone(options: object): boolean {
  return aloneOptions.has(options) || process.env.LOCKMESH_VOTERS?.trim().toLowerCase() === 'alone';
}

/** Returns whether the peer is standalone, although the application has not asked for that. */
export function isAloneByDefault(given: PeerOptions): boolean {
  return given.discover === undefined && given.voters === undefined && !isExplicitlyAlone(given);
}

/** @throws {ConfigError} if the peer would run standalone, but seems meant to share its locks */
export function checkStandalone(given: PeerOptions): void {
  if (!isAloneByDefault(given)) return;
  const otherwise = 'If this peer is not meant to share its locks, set LOCKMESH_VOTERS=alone';
  // The key is present if the program has `discover: process.env.PEERS`, and that is not set.
  const field = ['discover', 'voters'].find((option) => option in given);
  if (field !== undefined) {
    const message =
      `Cannot create peer: the "${field}" option is undefined, so every instance would run on ` +
      `its own and could hold the same lock at the same time. Set "${field}", or check the ` +
      `environment variable that it comes from. ${otherwise}`;
    throw new ConfigError(message, { field });
  }
  if (!isOneOfWorkers()) return;
  const message =
    'Cannot create peer: this node:cluster or PM2 worker has neither the "discover" nor the ' +
    '"voters" option, so all workers could hold the same lock at the same time. ' +
    `Use ${singleHostExample} in each worker. ${otherwise}`;
  throw new ConfigError(message, { field: 'discover' });
}
