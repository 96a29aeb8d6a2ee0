/** Lists what running or crashed peers have in a discovery directory. */

import { readdirSync } from 'node:fs';

/** Omits the token floor and the lists of locks in use, which outlive peers (13.24, 13.25). */
export function peerFilesIn(directory: string): string[] {
  return readdirSync(directory).filter((name) => name !== 'token-floor' && name !== 'in-use');
}
