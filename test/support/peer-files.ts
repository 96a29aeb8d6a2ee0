/** Lists what running or crashed peers have in a discovery directory. */

import { readdirSync } from 'node:fs';

/** Omits the token floor, which outlives every peer (rule 13.24). */
export function peerFilesIn(directory: string): string[] {
  return readdirSync(directory).filter((name) => name !== 'token-floor');
}
