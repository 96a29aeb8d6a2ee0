/** One instance in a fleet. An uncaught error terminates the process, which fails the run. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { PeerOptions } from 'lockmesh';
import { type Load, Probe } from './probe.ts';

/** The argument of the process. */
export interface Setup {
  readonly options: PeerOptions;
  /** If set, `discover` is a function that reads the addresses from this file. */
  readonly listFile: string | null;
  readonly logbook: string;
  /** The module that exports `createPeer`. */
  readonly library: string;
  readonly load: Load;
  /** How long a light load needs its lock after SIGTERM. */
  readonly drainMs: number;
  readonly isVerbose: boolean;
}

const setup: Setup = JSON.parse(process.argv[2] ?? '');
const { options, listFile, logbook, library, load, drainMs, isVerbose } = setup;
const { createPeer }: typeof import('lockmesh') = await import(library);
const logger = isVerbose && (await import('pino')).pino();
const discover = listFile === null ? options.discover : () => addressesIn(listFile);
const peer = await createPeer({ ...options, discover, logger });
peer.on('close', (error) => assert.ifError(error));
// The process then ends by itself, unless the closed peer has left a timer or a socket.
process.once('SIGTERM', () => peer.close({ drain: drainMs + 10_000 }));
new Probe(peer, logbook)[load](drainMs);

function addressesIn(file: string): string[] {
  return (readFileSync(file, 'utf8').match(/^\S+/gm) ?? []).map((ip) => `${ip}:7400`);
}
