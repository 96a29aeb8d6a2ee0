/** Warns of options that are valid, but unsafe in most deployments. */

import type { PeerWarning } from '../api/events.ts';
import type { ListenServer, PeerOptions } from '../api/options.ts';
import { isGeneratedKey } from '../options/generated-key.ts';
import { isLoopback, isPrivate } from '../options/resolve-access.ts';
import { defaultId, type ResolvedOptions } from '../options/resolve-options.ts';

/** A shorter text has too few values, even if it is random. */
const keyLengthMin = 16;

export function warnOfOptions(
  given: PeerOptions,
  resolved: ResolvedOptions,
  warn: (warning: PeerWarning) => void,
): void {
  const { listen, mesh, secrets, tls } = resolved;
  if (lacksDiscover(given)) warn(aloneWarning);
  if (mesh.voters.length > 1 && mesh.voters.includes(defaultId)) warn(defaultIdWarning);
  // A listener proves that it knows each secret before the client proves anything.
  if (listen === null || !secrets.some(isWeak)) return;
  if ('server' in listen) whenExposed(listen.server, () => warn(weakSecretWarning));
  else if (!isPrivate(listen) && !tls?.ca) warn(weakSecretWarning);
}

/** As with `discover: process.env.PEERS`, if that variable is not set. */
function lacksDiscover(given: PeerOptions): boolean {
  if (given.discover !== undefined || given.voters !== undefined) return false;
  if ('discover' in given) return true;
  // `LOCKMESH_VOTERS=alone` gives `voters: undefined`. With a port, the secret serves the commands.
  return !('voters' in given) && !given.listen && Boolean(given.secret ?? given.tls);
}

const aloneWarning: PeerWarning = {
  type: 'no-voters',
  message:
    'The option discover is undefined, so this peer is a mesh of its own. Other instances can ' +
    'hold the same lock at once. Set discover, or the variable that it comes from. If this peer ' +
    "must run alone, set id: 'local' and voters: { local: '' }.",
};

/** A peer without `id` and `voters` waits for no other voter (rule 16.6). */
const defaultIdWarning: PeerWarning = {
  type: 'mesh-options',
  message:
    'The list of voters has the default id local. If that voter restarts without voters, as in ' +
    'a rollback, it can grant locks that other peers hold. Replace it by a voter with another id.',
};

function isWeak(secret: string): boolean {
  return secret.length < keyLengthMin || !isGeneratedKey(secret);
}

/** Calls back if the server listens beyond loopback. The application may start it later. */
function whenExposed(server: ListenServer['server'], then: () => void): void {
  const place = server.address();
  if (place === null) server.once('listening', () => whenExposed(server, then));
  else if (typeof place === 'object' && !isLoopback(place.address)) then();
}

const weakSecretWarning: PeerWarning = {
  type: 'weak-secret',
  message:
    'A secret of this peer does not look like a long random key. Any client that reaches the ' +
    'port can test guesses of it offline. Rotate to a key from npx lockmesh keygen: see ' +
    'docs/deploy.md.',
};
