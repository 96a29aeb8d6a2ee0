/** Runs the statements of the PostgreSQL discovery example on a real server. */

import pg from 'pg';
import { afterAll, beforeEach, expect, test, vi } from 'vitest';
import { register, schema } from '../../../examples/deploy/postgres-discovery.mjs';
import { startPostgres } from '../../support/postgres.ts';

const server = await startPostgres();
const client = new pg.Client(server.url);
await client.connect();
const query = vi.fn((text: string, values?: unknown[]) => client.query(text, values));
const one = '10.0.0.1:7400';
const other = '10.0.0.2:7400';

function start(address: string, changed = {}) {
  return register({ query, service: 'billing', address, ...changed });
}

function ageRows(interval: string) {
  return query('UPDATE lockmesh_peers SET expires = expires - $1::interval', [interval]);
}

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] }); // only `discover` renews
  await query('RESET ALL; RESET ROLE');
  await query(`${schema}; TRUNCATE lockmesh_peers`);
});
afterAll(async () => {
  vi.useRealTimers();
  await client.end();
  server.stop();
});

test('lists the instances of the same service as soon as they have registered', async () => {
  const { discover } = await start(one);
  await start(other);
  await start('10.0.0.3:7400', { service: 'mail' });
  expect(await discover()).toEqual([one, other]);
});

test("a row expires after its owner's ttl, counted from the last renewal", async () => {
  const short = await start(one, { ttl: 60_000 });
  const long = await start(other);
  await ageRows('61 s');
  expect(await long.discover()).toEqual([other]);
  await ageRows('120 s');
  expect(await short.discover()).toEqual([one, other]);
});

test('a renewal restores a lost row', async () => {
  const old = await start(one);
  await query('TRUNCATE lockmesh_peers');
  const next = await start(other);
  await old.discover();
  expect(await next.discover()).toEqual([other, one]);
});

test('a read-only connection can neither list nor register', async () => {
  const { discover } = await start(one);
  vi.spyOn(console, 'error').mockImplementation(() => {});
  await query('SET default_transaction_read_only = on');
  await expect(discover()).rejects.toThrow('read-only');
  await expect(start(other)).rejects.toThrow(/read-only.*primary/);
});

test('an address is listed twice only if its previous owner still renews', async () => {
  const old = await start(one);
  const next = await start(one);
  expect(await next.discover()).toEqual([one]);
  expect(await old.discover()).toEqual([one, one]);
  expect(await next.discover()).toEqual([one, one]);
});

test.each([false, true])('a delayed renewal cannot undo leave (row lost: %s)', async (isLost) => {
  const { leave } = await start(one);
  const [text = '', values] = query.mock.lastCall ?? [];
  const { discover } = await start(other);
  if (isLost) await query('TRUNCATE lockmesh_peers');
  await leave();
  await query(text, values);
  expect(await discover()).toEqual([other]);
});

test("a renewal does not change the session's lock_timeout", async () => {
  await start(one);
  expect((await query('SHOW lock_timeout')).rows).toEqual([{ lock_timeout: '0' }]);
});

test('a role that may not read pg_locks can register', async () => {
  await query(`CREATE ROLE limited; GRANT ALL ON lockmesh_peers TO limited;
    REVOKE SELECT ON pg_locks FROM PUBLIC; SET ROLE limited`);
  expect(await (await start(one)).discover()).toEqual([one]);
});

test('leave deletes only rows that expired over a day ago', async () => {
  await start('10.0.0.3:7400');
  await ageRows('2 hours');
  await start(one);
  await ageRows('23 hours');
  await (await start(other)).leave();
  const { rows } = await query('SELECT address FROM lockmesh_peers ORDER BY address');
  expect(rows).toEqual([{ address: one }, { address: other }]);
});
