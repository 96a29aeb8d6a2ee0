/**
 * The SQL of docs/guarantees.md rejects late writes. SQLite runs the statements that it supports.
 * test/system/recipes/fencing.ts runs all of them on the real servers.
 */

import { DatabaseSync } from 'node:sqlite';
import { expect, test } from 'vitest';
import { textOf } from '../support/sources.ts';
import { snippetsOf } from './snippets.ts';

const path = 'docs/guarantees.md';
const blocks = snippetsOf(path, textOf(path)).filter(({ language }) => language === 'sql');
const [column = '', rows = '', table = '', names = '', mysql = ''] = blocks.map(({ code }) => code);

/** The statements of a block. SQLite writes parameters as `?1`, not as `$1`. */
function statementsOf(block: string): readonly string[] {
  const code = block.replaceAll(/--.*$/gm, '').replaceAll('$', '?');
  return code.split(';').filter((statement) => statement.trim() !== '');
}

function createInvoices(): DatabaseSync {
  const database = new DatabaseSync(':memory:');
  database.exec('CREATE TABLE invoices (id INTEGER PRIMARY KEY, state TEXT)');
  database.exec("INSERT INTO invoices VALUES (1, 'open')");
  database.exec(column);
  return database;
}

test('PostgreSQL: a row accepts its first holder, and rejects a stale token', () => {
  const database = createInvoices();
  const [mark = '', write = ''] = statementsOf(rows);
  const read = database.prepare(mark);
  const pay = database.prepare(write);
  expect(read.all(1, 5)).toEqual([{ state: 'open' }]);
  expect(read.all(1, 7)).toEqual([{ state: 'open' }]);
  expect(pay.run(1, 5).changes).toBe(0);
  expect(read.all(1, 5)).toEqual([]);
  expect(pay.run(1, 7).changes).toBe(1);
});

test('PostgreSQL: a token table rejects a stale token for any write', () => {
  const database = createInvoices();
  database.exec(table);
  const mark = database.prepare(statementsOf(names).at(-1) ?? '');
  expect([5, 5, 7, 5, 8].map((token) => mark.run('stock', token).changes)).toEqual([1, 1, 1, 0, 1]);
});

test('MySQL: a row accepts its first holder, and rejects a stale token', () => {
  const database = createInvoices();
  const [mark, read, pay] = statementsOf(mysql).map((statement) => database.prepare(statement));
  expect(mark?.run(5, 1, 5).changes).toBe(1);
  expect(read?.all(1)).toEqual([{ state: 'open' }]);
  expect(mark?.run(7, 1, 7).changes).toBe(1);
  expect(pay?.run(1, 5).changes).toBe(0);
  expect(pay?.run(1, 7).changes).toBe(1);
});
