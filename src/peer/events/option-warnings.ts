/** Warns of options that are valid, but unsafe in most deployments. */

import type { PeerWarning } from '../api/events.ts';
import type { PeerOptions } from '../api/options.ts';
import { isGeneratedKey } from '../options/generated-key.ts';
import { isPrivate } from '../options/resolve-access.ts';
import type { ResolvedOptions } from '../options/resolve-options.ts';

/** A shorter text has too few values, even if it is random. */
const keyLengthMin = 16;

export function optionWarnings(given: PeerOptions, resolved: ResolvedOptions): PeerWarning[] {
  return [
    ...(lacksDiscover(given) ? [aloneWarning] : []),
    ...(exposesWeakSecret(resolved) ? [weakSecretWarning] : []),
  ];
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

/** A listener proves that it knows each secret before the client proves anything. */
function exposesWeakSecret({ listen, secrets, tls }: ResolvedOptions): boolean {
  if (listen === null || isPrivate(listen) || ('port' in listen && tls?.ca)) return false;
  return secrets.some((secret) => secret.length < keyLengthMin || !isGeneratedKey(secret));
}

const weakSecretWarning: PeerWarning = {
  type: 'weak-secret',
  message:
    'A secret of this peer does not look like a long random key. Any client that reaches the ' +
    'port can test guesses of it offline. Rotate to a key from npx lockmesh keygen: see ' +
    'docs/security.md.',
};
