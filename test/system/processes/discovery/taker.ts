/**
 * An instance that acquires one lock and keeps it. It sends each event to its parent as a string.
 */

import { open } from 'node:fs';
import { createPeer, type PeerOptions } from 'lockmesh';

/** The argument of the process. */
export interface TakerOptions extends PeerOptions {
  /** If set, `discover` is a function that returns this. */
  readonly list?: readonly string[];
  /** A named pipe without a writer. All threads of the pool wait for it. */
  readonly pipe?: string;
}

const { list, pipe, ...options }: TakerOptions = JSON.parse(process.argv[2] ?? '');
if (pipe !== undefined) for (let thread = 0; thread < 4; thread++) open(pipe, () => {});
const peer = await createPeer({ ...options, discover: list ? () => list : options.discover });
process.on('disconnect', () => process.exit());
process.send?.('started');
const lock = await peer.acquire('invoice');
lock.signal.addEventListener('abort', () => process.send?.('lost'));
process.send?.('holds');
