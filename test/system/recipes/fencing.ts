/** Runs the manual's database snippets on real servers. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../../support/project-root.ts';
import { type Database, mariaDb, postgres, type Query, withDatabase } from './databases.ts';
import { snippet } from './libraries/service.ts';
import { Recipes } from './recipes.ts';

/** Runs statements of the page. Returns whether the database has accepted the token. */
type Fenced = (query: Query, token: number) => Promise<boolean>;

/** The greatest tokens, which a narrow column or a rounded number would confuse. */
const newer = Number.MAX_SAFE_INTEGER;
const older = newer - 1;

/** The statements of the first block after `text`, each with its comment. */
export function sqlAfter(text: string): string[] {
  return snippet('guarantees.md', text).match(/\S[^;]*;.*/g) ?? [];
}

function codeIn(page: string, pattern: RegExp): string[] {
  const text = readFileSync(join(projectRoot(), 'docs', page), 'utf8');
  return text.match(pattern) ?? assert.fail(`${page} lacks ${pattern}`);
}

export function fenceInPostgres(): Promise<void> {
  const [mark = '', write = ''] = sqlAfter('While you hold the lock, read the row');
  const [limit = '', fence = ''] = sqlAfter('If no row changes');
  const onRow = (sql: string): Fenced => {
    return async (query, token) => (await query(sql, [1, token])).count === 1;
  };
  return Recipes.use([postgres.client], (recipes) => {
    return withDatabase(recipes, postgres, async (database) => {
      const setUp = await database.connect();
      await protectsRow(setUp, onRow(mark), onRow(write));
      assert.deepEqual((await setUp(mark, [1, newer])).rows, [{ state: 'paid' }]);
      await setUp(sqlAfter('To protect inserts').join(''));
      await protectsInserts(database, async (query, token) => {
        await query("BEGIN; SET LOCAL lock_timeout = '50s'"); // as in MariaDB, so a failure ends
        await query(limit);
        return (await query(fence, ['stock', token])).count === 1;
      });
    });
  });
}

export function fenceInMariaDb(): Promise<void> {
  const [mark = '', read = '', write = ''] = sqlAfter('### MySQL');
  const [table = '', raise = '', compare = ''] = sqlAfter('For inserts,');
  return Recipes.use([mariaDb.client], (recipes) => {
    return withDatabase(recipes, mariaDb, async (database) => {
      const setUp = await database.connect();
      await protectsRow(setUp, byComment(mark), byComment(write));
      assert.deepEqual((await setUp(read, [1])).rows, [{ state: 'paid' }]);
      for (const limit of codeIn('guarantees.md', /SET \w+_timeout = \d+/g)) {
        await setUp(table);
        await protectsInserts(database, async (query, token) => {
          await query(limit);
          await query('BEGIN');
          await byComment(raise)(query, token);
          return byComment(compare)(query, token);
        });
        await setUp('DROP TABLE fences');
      }
    });
  });
}

/** The comment of a statement names its parameters. */
function byComment(statement: string): Fenced {
  const [sql = '', names = ''] = statement.split('; -- ');
  return async (query, token) => {
    const known: Record<string, unknown> = { id: 1, name: 'stock', token };
    const values = names.split(', ').map((name) => known[name]);
    return (await query(sql, values)).count === 1;
  };
}

async function protectsRow(query: Query, mark: Fenced, write: Fenced): Promise<void> {
  await query('CREATE TABLE invoices (id INTEGER PRIMARY KEY, state TEXT)');
  await query("INSERT INTO invoices VALUES (1, 'open')");
  await query(sqlAfter('### PostgreSQL').join(''));
  for (const token of [older, older, newer]) assert(await mark(query, token));
  assert(!(await write(query, older)), 'A stale holder was able to write');
  assert(!(await mark(query, older)), 'A stale holder has marked the row');
  assert(await write(query, newer));
}

/** The older holder falls silent within a transaction, as in a pause. */
async function protectsInserts({ connect }: Database, begin: Fenced): Promise<void> {
  const silent = await connect();
  const next = await connect();
  assert(await begin(silent, older));
  await silent('COMMIT');
  assert(await begin(silent, older), 'A holder cannot write twice');
  await silent("INSERT INTO invoices (id, state) VALUES (2, 'late')");
  assert(await begin(next, newer));
  await next('COMMIT');
  await assert.rejects(silent('COMMIT'));
  assert(!(await begin(next, older)), 'A stale holder has passed the fence');
  await next('ROLLBACK');
  assert.equal((await next('SELECT 1 FROM invoices WHERE id = 2')).count, 0);
}

/** The first run of the migration ends its process. */
const migrator = `
import connect from 'knex';
async function up(db) {
  const isFirst = !(await db.schema.hasTable('orders'));
  await db.raw('CREATE TABLE IF NOT EXISTS orders (id INTEGER)');
  if (isFirst) process.kill(process.pid, 'SIGKILL');
  console.log('migrated');
}
const migrationSource = {
  getMigrations: async () => ['orders'],
  getMigrationName: String,
  getMigration: () => ({ up, down() {} }),
};
const connection = JSON.parse(process.argv[2]);
const knex = connect({ client: 'mysql2', connection, migrations: { migrationSource } });`;

export function knexAfterCrash(): Promise<void> {
  const advice = codeIn('frameworks.md', /knex\.migrate\.\w+\(\)/g);
  return Recipes.use([mariaDb.client, 'knex@3.3.0'], (recipes) => {
    return withDatabase(recipes, mariaDb, async ({ access }) => {
      const migrate = (calls: readonly string[]) => {
        recipes.write('migrate.mjs', [migrator, ...calls, 'knex.destroy()'].join('\nawait '));
        return recipes.run(process.execPath, 'migrate.mjs', JSON.stringify(access));
      };
      await assert.rejects(migrate(advice), { signal: 'SIGKILL' });
      await assert.rejects(migrate(advice.slice(1)), /already locked/);
      assert.match((await migrate(advice)).stdout, /migrated/);
    });
  });
}
