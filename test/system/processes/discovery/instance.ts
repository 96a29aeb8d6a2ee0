/** One instance in a fleet. An uncaught error terminates the process, which fails the run. */

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { PeerOptions } from 'lockmesh';
import { projectRoot } from '../../../support/project-root.ts';
import { type Load, Probe } from './probe.ts';

/** The argument of the process. */
export interface Setup {
  readonly options: PeerOptions;
  /** If set, the instance registers its address in this PostgreSQL database. */
  readonly registry: { readonly url: string; readonly ttl: number | undefined } | null;
  readonly address: string;
  readonly logbook: string;
  /** The module that exports `createPeer`. */
  readonly library: string;
  readonly load: Load;
  /** How long a light load needs its lock after SIGTERM. */
  readonly drainMs: number;
}

const setup: Setup = JSON.parse(process.argv[2] ?? '');
const { options, logbook, library, load, drainMs } = setup;
const { createPeer }: typeof import('lockmesh') = await import(library);
const registration = setup.registry && (await registerIn(setup.registry));
const discover = registration?.discover ?? options.discover;
const peer = await createPeer({ ...options, discover, logger: false });
peer.on('close', (error) => assert.ifError(error));
// The process then ends by itself, unless the closed peer has left a timer or a socket.
process.once('SIGTERM', () => peer.close({ drain: drainMs + 10_000 }).then(registration?.leave));
new Probe(peer, logbook)[load](drainMs);

async function registerIn({ url, ttl }: NonNullable<Setup['registry']>) {
  const { register } = await import(join(projectRoot(), 'examples/deploy/postgres-discovery.mjs'));
  const { Pool } = createRequire(import.meta.url)('pg');
  const pool = new Pool({
    connectionString: url,
    max: 2,
    connectionTimeoutMillis: 3_000,
    query_timeout: 3_000,
    allowExitOnIdle: true,
  });
  pool.on('error', () => {}); // the next renewal fails too
  return register({
    query: pool.query.bind(pool),
    service: 'billing',
    address: setup.address,
    ttl,
  });
}
