/** A real PostgreSQL or MariaDB server for one check, with its files in a temporary directory. */

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { nobody, startPostgres } from '../../support/postgres.ts';
import { isRoot } from '../../support/systems.ts';
import { until } from '../../support/until.ts';
import { withCleanUp } from '../processes/clean-up.ts';
import type { Recipes } from './recipes.ts';

/** One connection. `count` is the number of rows that the statement has found or matched. */
export type Query = <Row>(
  sql: string,
  values?: readonly unknown[],
) => Promise<{ count: number; rows: Row[] }>;

export interface Database {
  /** The options for the client. */
  readonly access: object;
  connect(): Promise<Query>;
}

export interface Engine {
  /** The package that the directory of the check must have. */
  readonly client: string;
  /** Runs a new server until `use` finishes. `use` gets the options for the client. */
  withServer(use: (access: object) => Promise<void>): Promise<void>;
  connect(require: NodeJS.Require, access: object): Promise<Query>;
}

export const postgres: Engine = {
  client: 'pg@8.23.1',
  async withServer(use) {
    const { stop, url } = await startPostgres();
    await withCleanUp(stop, () => use({ connectionString: url }));
  },
  async connect(require, access) {
    const client = new (require('pg').Client)(access).on('error', () => {});
    await client.connect();
    return async (sql, values) => {
      const { rowCount, rows } = await client.query(sql, values);
      return { count: rowCount, rows };
    };
  },
};

export const mariaDb: Engine = {
  client: 'mysql2@3.27.0',
  withServer: withMariaDbServer,
  async connect(require, access) {
    const client = await require('mysql2/promise').createConnection(access);
    client.on('error', () => {});
    return async (sql, values) => {
      const [rows] = await client.execute(sql, values);
      return { count: rows.affectedRows ?? rows.length, rows };
    };
  },
};

/** The server listens only on a socket file, and does not run as root. */
async function withMariaDbServer(use: (access: object) => Promise<void>): Promise<void> {
  const home = mkdtempSync(join(tmpdir(), 'lockmesh-database-'));
  const remove = () => rmSync(home, { recursive: true, force: true, maxRetries: 3 });
  await withCleanUp(remove, async () => {
    if (isRoot) chownSync(home, nobody, nobody);
    const options = isRoot ? { cwd: home, uid: nobody, gid: nobody } : { cwd: home };
    const inHome = ['--no-defaults', `--datadir=${home}`];
    const installFlags = [...inHome, '--force', '--auth-root-authentication-method=normal'];
    await promisify(execFile)('mariadb-install-db', installFlags, options);
    const socketPath = `${home}/socket`;
    const serverFlags = [...inHome, '--skip-networking', `--socket=${socketPath}`];
    const server = spawn('mariadbd', serverFlags, { ...options, stdio: 'ignore' });
    const exited = once(server, 'exit');
    const kill = () => server.kill('SIGKILL');
    const access = { socketPath, user: 'root', database: 'test' };
    await withCleanUp(kill, () => use(access)).finally(() => exited);
  });
}

export function withDatabase(
  recipes: Recipes,
  engine: Engine,
  check: (database: Database) => Promise<void>,
): Promise<void> {
  return engine.withServer(async (access) => {
    const connect = () => engine.connect(createRequire(`${recipes.folder}/`), access);
    await until('the database answers', () => connect().then(Boolean, () => false));
    await check({ access, connect });
  });
}
