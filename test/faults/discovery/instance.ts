/** One instance of a fleet. An uncaught error ends the process, and that fails the run. */

import assert from 'node:assert/strict';
import { createPeer, type PeerOptions } from 'lockmesh';
import { Probe } from './probe.ts';

/** The argument of the process. */
export interface Setup {
  readonly options: PeerOptions;
  readonly logbook: string;
  readonly isIdle: boolean;
  readonly isVerbose: boolean;
}

const { options, logbook, isIdle, isVerbose }: Setup = JSON.parse(process.argv[2] ?? '');
const logger = isVerbose && (await import('pino')).pino();
const peer = await createPeer({ ...options, logger });
peer.on('close', (error) => assert.ifError(error));
// The process then ends by itself, unless the closed peer has left a timer or a socket.
process.once('SIGTERM', () => peer.close({ drain: 10_000 }));
new Probe(peer, logbook)[isIdle ? 'idle' : 'work']();
