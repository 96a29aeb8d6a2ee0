/** One process of the `long-holds` suite. It has both a peer and a PostgreSQL pool. */

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { createPeer, type PeerOptions } from 'lockmesh';
import { takeOrders } from '../../test/support/parent.ts';

export interface Setup {
  readonly options: PeerOptions;
  readonly databaseUrl: string;
}

export type System = 'lockmesh' | 'transaction' | 'session';

export interface Orders {
  /** Resolves once all three voters vote. */
  ready(): Promise<void>;
  /** Requests all keys at once, and holds each for `holdMs`. Resolves once all are released. */
  hold(system: System, keys: readonly number[], holdMs: number): Promise<void>;
}

/** The part of a `pg` client that this file uses. The package has no types of its own. */
interface Client {
  query(sql: string, values?: readonly unknown[]): Promise<{ rows: { locked?: boolean }[] }>;
  release(): void;
}

const { databaseUrl, options }: Setup = JSON.parse(process.argv[2] ?? '');
const peer = await createPeer(options);
const { Pool } = createRequire(import.meta.url)('pg');
// The pool has its default size of 10. Its connections stay open between the measurements.
const pool: { connect(): Promise<Client> } = new Pool({
  connectionString: databaseUrl,
  idleTimeoutMillis: 0,
});
const session = await new Pool({ connectionString: databaseUrl }).connect();
let lastQuery: ReturnType<Client['query']> = session.query('SELECT 1');

/** A connection runs one query at a time. */
function querySession(sql: string, key: number): ReturnType<Client['query']> {
  lastQuery = lastQuery.then(() => session.query(sql, [key]));
  return lastQuery;
}

const systems: Record<System, (key: number, work: () => Promise<void>) => Promise<void>> = {
  lockmesh: (key, work) => peer.withLock(`chat:${key}`, work),
  async transaction(key, work) {
    const client = await pool.connect();
    await client.query(`BEGIN; SELECT pg_advisory_xact_lock(${key})`);
    await work();
    await client.query('COMMIT');
    client.release();
  },
  // All holders share one connection, so a call that waited for a lock would block the others.
  async session(key, work) {
    const { rows } = await querySession('SELECT pg_try_advisory_lock($1) AS locked', key);
    assert(rows[0]?.locked, 'The lock is not free');
    await work();
    await querySession('SELECT pg_advisory_unlock($1)', key);
  },
};

takeOrders({
  async ready() {
    await peer.ready();
    while (peer.status().voters.filter(({ state }) => state === 'voting').length < 3) {
      await sleep(50);
    }
  },
  async hold(system, keys, holdMs) {
    await Promise.all(keys.map((key) => systems[system](key, () => sleep(holdMs))));
  },
} satisfies Orders);
