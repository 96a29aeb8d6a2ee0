/**
 * A `createPeer` whose `discover` is a function, which a parent cannot pass to a child process. The
 * query string of this module's URL names the `library`, and the file with the address `list`.
 */

import { readFileSync } from 'node:fs';
import type * as Lockmesh from '../../../src/peer/index.ts';

const query = new URL(import.meta.url).searchParams;
const library: typeof Lockmesh = await import(query.get('library') ?? '');

export function createPeer(options: Lockmesh.PeerOptions): Promise<Lockmesh.Peer> {
  const discover = (): string[] => JSON.parse(readFileSync(query.get('list') ?? '', 'utf8'));
  return library.createPeer({ ...options, discover });
}
