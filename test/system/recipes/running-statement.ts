/** A holder vanishes while PostgreSQL is still running its statement (rule 13.25). */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createPeer, type Peer } from 'lockmesh';
import { until } from '../../support/until.ts';
import { assertWaitedForLease } from '../processes/in-use.ts';
import { type Database, postgres, withDatabase } from './databases.ts';
import { Recipes } from './recipes.ts';

interface Crash {
  readonly role: 'member' | 'only voter';
  /** On SIGTERM, the holder calls `process.exit()`. */
  readonly signal: 'SIGKILL' | 'SIGTERM';
  readonly stage: 'production' | 'development';
}

const crashes: readonly Crash[] = [
  { role: 'member', signal: 'SIGKILL', stage: 'production' },
  { role: 'member', signal: 'SIGTERM', stage: 'production' },
  { role: 'only voter', signal: 'SIGKILL', stage: 'production' },
  { role: 'only voter', signal: 'SIGTERM', stage: 'production' },
  // In development, the lock moves at once. This shows that the check can detect a lost update.
  { role: 'member', signal: 'SIGKILL', stage: 'development' },
];

/** How long the statement outlives its client, unless the next holder finishes first. */
const statementMs = 5_000;

const read = 'SELECT balance FROM accounts WHERE id = $1';
const write = 'UPDATE accounts SET balance = $2 WHERE id = $1';

/** Its write waits for an advisory lock, so the test decides when the statement finishes. */
const holder = `
import { createPeer } from 'lockmesh';
import { Client } from 'pg';
const { access, discover, id } = JSON.parse(process.argv[2]);
const db = new Client(access);
await db.connect();
const peer = await createPeer({ discover, logger: false });
process.on('SIGTERM', () => process.exit());
await peer.withLock('account', async () => {
  const { rows } = await db.query('${read}', [id]);
  const slowWrite = '${write} AND (SELECT true FROM pg_advisory_xact_lock(' + id + '))';
  await db.query(slowWrite, [id, rows[0].balance + 1]);
});`;

export function outliveHolder(): Promise<void> {
  return Recipes.use([postgres.client], (recipes) => {
    recipes.write('holder.mjs', holder);
    return withDatabase(recipes, postgres, async (database) => {
      const query = await database.connect();
      await query('CREATE TABLE accounts (id INTEGER PRIMARY KEY, balance INTEGER)');
      const deposits = crashes.map(async (crash, id) => {
        const { balance, tookMs } = await depositTwice({ recipes, database, id }, crash);
        const title = `${crash.signal} of the ${crash.role} in ${crash.stage}`;
        console.log(`      ${title}: ${balance} of 2 updates, after ${tookMs.toFixed()} ms`);
        assert.equal(balance, crash.stage === 'production' ? 2 : 1, title);
        if (crash.stage === 'production') assertWaitedForLease(tookMs);
      });
      await Promise.allSettled(deposits); // no peer outlives the database
      await Promise.all(deposits);
    });
  });
}

async function depositTwice(
  { recipes, database, id }: { recipes: Recipes; database: Database; id: number },
  { role, signal, stage }: Crash,
): Promise<{ balance: number; tookMs: number }> {
  const query = await database.connect();
  const readBalance = async (): Promise<number> => {
    return (await query<{ balance: number }>(read, [id])).rows[0]?.balance ?? assert.fail();
  };
  await query('INSERT INTO accounts VALUES ($1, 0)', [id]);
  await query(`SELECT pg_advisory_lock(${id})`);
  const discover = join(recipes.folder, `locks-${id}`);
  await using stack = new AsyncDisposableStack();
  const startPeer = async (): Promise<Peer> => {
    const peer = stack.use(await createPeer({ discover, logger: false }));
    await peer.ready();
    return peer;
  };
  // Of two peers, the first one votes.
  const voter = role === 'member' ? await startPeer() : null;
  const setup = JSON.stringify({ access: database.access, discover, id });
  const child = recipes.start(['holder.mjs', setup], { NODE_ENV: stage });
  await until('the statement is running', async () => {
    const locks = `SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND objid = ${id}`;
    return (await query(locks)).count === 2;
  });
  const peer = voter ?? (await startPeer());

  const killedAt = performance.now();
  child.kill(signal);
  const deposit = peer.withLock('account', async () => {
    const tookMs = performance.now() - killedAt;
    await query(write, [id, (await readBalance()) + 1]);
    return tookMs;
  });
  await Promise.race([deposit, sleep(statementMs)]);
  await query(`SELECT pg_advisory_unlock(${id})`);
  const tookMs = await deposit;
  await query(`SELECT pg_advisory_xact_lock(${id})`); // waits until the statement has committed
  return { balance: await readBalance(), tookMs };
}
