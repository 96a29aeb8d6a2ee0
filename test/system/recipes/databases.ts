/** A real PostgreSQL or MariaDB server for one check. It uses a temporary directory and no port. */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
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
  /** Ends the server at once, with its children. */
  readonly signal: NodeJS.Signals;
  create(home: string): [string, string[]];
  serve(home: string): [string, string[]];
  access(home: string): object;
  connect(require: NodeJS.Require, access: object): Promise<Query>;
}

export const postgres: Engine = {
  client: 'pg@8.23.1',
  signal: 'SIGQUIT',
  create: (home) => ['initdb', ['--auth=trust', '--username=postgres', '--no-sync', home]],
  serve: (home) => ['postgres', ['-D', home, '-k', home, '--listen_addresses=', '--fsync=off']],
  access: (home) => ({ host: home, user: 'postgres' }),
  async connect(require, access) {
    const client = new (require('pg').Client)(access).on('error', () => {});
    await client.connect();
    return async (sql, values) => {
      const { rowCount, rows } = await client.query(sql, values);
      return { count: rowCount, rows };
    };
  },
};

const inHome = (home: string): string[] => ['--no-defaults', `--datadir=${home}`];

export const mariaDb: Engine = {
  client: 'mysql2@3.27.0',
  signal: 'SIGKILL',
  create: (home) => [
    'mariadb-install-db',
    [...inHome(home), '--force', '--auth-root-authentication-method=normal'],
  ],
  serve: (home) => ['mariadbd', [...inHome(home), '--skip-networking', `--socket=${home}/socket`]],
  access: (home) => ({ socketPath: `${home}/socket`, user: 'root', database: 'test' }),
  async connect(require, access) {
    const client = await require('mysql2/promise').createConnection(access);
    client.on('error', () => {});
    return async (sql, values) => {
      const [rows] = await client.execute(sql, values);
      return { count: rows.affectedRows ?? rows.length, rows };
    };
  },
};

/** Neither server runs as root. */
const nobody = 65_534;

export async function withDatabase(
  recipes: Recipes,
  engine: Engine,
  check: (database: Database) => Promise<void>,
): Promise<void> {
  const home = mkdtempSync(join(tmpdir(), 'lockmesh-database-'));
  const remove = () => rmSync(home, { recursive: true, force: true, maxRetries: 3 });
  await withCleanUp(remove, async () => {
    const isRoot = process.getuid?.() === 0;
    if (isRoot) chownSync(home, nobody, nobody);
    const options = isRoot ? { cwd: home, uid: nobody, gid: nobody } : { cwd: home };
    execFileSync(...engine.create(home), { ...options, stdio: 'pipe' });
    const server = spawn(...engine.serve(home), { ...options, stdio: 'ignore' });
    const ended = once(server, 'exit');
    const access = engine.access(home);
    const connect = () => engine.connect(createRequire(`${recipes.folder}/`), access);
    const end = () => server.kill(engine.signal);
    await withCleanUp(end, async () => {
      await until('the database answers', () => connect().then(Boolean, () => false));
      await check({ access, connect });
    }).finally(() => ended);
  });
}
