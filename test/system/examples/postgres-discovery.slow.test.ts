/** Counts the server connections of the PostgreSQL discovery example while its writes stall. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { register, schema } from '../../../examples/deploy/postgres-discovery.mjs';
import { freePorts } from '../../support/free-ports.ts';
import { nobody, startPostgres } from '../../support/postgres.ts';

const addresses = ['10.0.0.1:7400', '10.0.0.2:7400', '10.0.0.3:7400'];
const patience = { timeout: 20_000, interval: 200 };
const cleanUps: (() => unknown)[] = [];
let serverUrl: string;
let admin: Awaited<ReturnType<typeof connect>>;

async function connect(url: string) {
  const client = new pg.Client(url);
  await client.connect();
  cleanUps.push(() => client.end());
  return client;
}

/** The pool of the example's header. */
function createPool(connectionString: string) {
  const timeouts = { connectionTimeoutMillis: 3_000, query_timeout: 3_000 };
  const pool = new pg.Pool({ connectionString, max: 2, ...timeouts });
  pool.on('error', () => {});
  return pool;
}

async function start(url: string, address: string, pool = createPool(url)) {
  try {
    const instance = await register({ query: pool.query.bind(pool), service: 'billing', address });
    cleanUps.push(() => instance.leave().then(() => pool.end()));
    return instance;
  } catch (error) {
    await pool.end();
    throw error;
  }
}

/** @returns the URL of a PgBouncer in transaction mode */
async function startPgBouncer(url: string): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), 'lockmesh-pgbouncer-'));
  cleanUps.push(() => rmSync(cwd, { recursive: true }));
  chmodSync(cwd, 0o755);
  const [port] = await freePorts(1);
  const settings = [
    '[databases]',
    `postgres = host=127.0.0.1 port=${new URL(url).port}`,
    '[pgbouncer]',
    'listen_addr = 127.0.0.1',
    `listen_port = ${port}`,
    'unix_socket_dir =',
    'auth_type = scram-sha-256',
    'auth_file = users',
    'pool_mode = transaction',
  ];
  writeFileSync(join(cwd, 'settings.ini'), settings.join('\n'));
  writeFileSync(join(cwd, 'users'), '"app" "app"\n');
  const user = process.getuid?.() === 0 && { uid: nobody, gid: nobody };
  const env = { PATH: `${process.env.PATH}:/usr/sbin` };
  const child = spawn('pgbouncer', ['settings.ini'], { cwd, env, stdio: 'ignore', ...user });
  await once(child, 'spawn');
  cleanUps.push(() => child.kill('SIGKILL'));
  const pooledUrl = `postgres://app:app@127.0.0.1:${port}/postgres`;
  await vi.waitFor(() => connect(pooledUrl), patience);
  return pooledUrl;
}

/** The example runs as an ordinary role, which sees less of pg_stat_activity. */
const directUrl = () => serverUrl.replace('test:test', 'app:app');

async function requireStandby(name: string): Promise<void> {
  await admin.query(`ALTER SYSTEM SET synchronous_standby_names = '${name}'`);
  await admin.query('SELECT pg_reload_conf()');
}

async function stallCommits(): Promise<() => Promise<unknown>> {
  await requireStandby('missing');
  return () => requireStandby('');
}

/** @returns a function that releases the statement's locks */
async function holdLocks(statement: string): Promise<() => Promise<unknown>> {
  const client = await connect(serverUrl);
  await client.query(`BEGIN; ${statement}`);
  return () => client.query('ROLLBACK');
}

beforeEach(async () => {
  vi.spyOn(console, 'error').mockImplementation(() => {});
  const server = await startPostgres();
  cleanUps.push(server.stop);
  serverUrl = server.url;
  admin = await connect(serverUrl);
  await admin.query(schema);
  await admin.query("CREATE USER app PASSWORD 'app'; GRANT ALL ON lockmesh_peers TO app");
});
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

describe.each([
  ['with direct connections', async () => directUrl()],
  ['through PgBouncer', () => startPgBouncer(serverUrl)],
])('%s', (_, openRoute) => {
  test.each([
    ['commits stall', stallCommits],
    ['the table is locked', () => holdLocks('LOCK lockmesh_peers')],
  ])('three instances and a crash loop use few connections while %s', async (_, stall) => {
    const url = await openRoute();
    const instances = await Promise.all(addresses.map((address) => start(url, address)));
    const resume = await stall();
    const calls: Promise<unknown>[] = [];
    const counts: number[] = [];
    for (let second = 0; second < 15; second++) {
      await sleep(1_000);
      const { rowCount } = await admin.query("SELECT FROM pg_stat_activity WHERE usename = 'app'");
      counts.push(rowCount);
      for (const { discover } of instances) calls.push(discover().catch(() => 'rejected'));
      calls.push(start(url, '10.0.0.4:7400').catch(() => 'rejected'));
    }
    const outcomes = new Set(await Promise.all(calls));
    await resume();
    expect(Math.max(...counts)).toBeLessThanOrEqual(18);
    expect(outcomes).toEqual(new Set(['rejected']));
    for (const { discover } of instances) {
      expect(await vi.waitFor(discover, patience)).toEqual(expect.arrayContaining(addresses));
    }
  });

  test('an instance recovers from a connection that stops responding', async () => {
    const url = await openRoute();
    const pool = createPool(url);
    const { discover } = await start(url, '10.0.0.1:7400', pool);
    const client = await pool.connect();
    client.connection.stream.pause();
    client.release();
    await expect(discover()).rejects.toThrow('timeout');
    expect(await discover()).toEqual(['10.0.0.1:7400']);
  });
});

test('locked rows and abandoned transactions do not stop other instances', async () => {
  const { discover } = await start(directUrl(), '10.0.0.1:7400');
  await holdLocks('DELETE FROM lockmesh_peers');
  for (let count = 0; count < 4; count++) await holdLocks('DELETE FROM lockmesh_peers WHERE false');
  for (let count = 0; count < 3; count++) await expect(discover()).rejects.toThrow('timeout');
  const other = await start(directUrl(), '10.0.0.2:7400');
  expect(await other.discover()).toHaveLength(2);
});
