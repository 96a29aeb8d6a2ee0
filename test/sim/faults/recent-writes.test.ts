/** A write's kind depends on its place in the program, and not on its values. */

import { expect, test } from 'vitest';
import { RecentWrites } from '../../../src/sim/faults/recent-writes.ts';

test.each([
  ["insert into orders values ('a; b')", 'insert into orders'],
  ['/* app */ -- note\n delete from orders', 'delete from orders'],
  ['with gone as (delete from orders) select 1', 'with gone as'],
  ['PUT /orders/3f2a-bc/items?at=noon', 'PUT /orders/*/items'],
  ["SET price:7 'high'", 'SET price:* *'],
  ['async () => { save(); }', 'async () => { save(); }'],
  ['begin; update orders set paid; select 1; commit', 'commit of update orders set'],
  ['commit offset 7', 'commit offset *'],
  ['begin payout', 'begin payout'],
  ['rollback deploy', 'rollback deploy'],
  ['release funds', 'release funds'],
  ['get-or-create user', 'get-or-create user'],
  ['BEGIN READ WRITE; delete from orders; COMMIT WORK', 'commit of delete from orders'],
  ['save; savepoint a; rollback to a; release savepoint a; commit', 'commit of save'],
  ['begin isolation level serializable; rollback', undefined],
  ['begin;-- note\nselect 1', undefined],
  ['begin; select 1; commit', undefined],
  ['with open as (select 1) table open', undefined],
  ['set search_path to app', undefined],
  ['GET /orders', undefined],
])('the kind of %j is %s', (request, kind) => {
  expect(new RecentWrites().kindOf({}, request)).toBe(kind);
});

test('a COMMIT is not named after a write outside its transaction', () => {
  const writes = new RecentWrites();
  const connection = {};
  writes.kindOf(connection, 'delete from orders');
  expect(writes.kindOf({}, 'commit')).toBeUndefined();
  expect(writes.kindOf(connection, 'begin; commit')).toBeUndefined();
});

test('a rare write gets its turn, until it is forgotten', () => {
  const writes = new RecentWrites();
  for (const request of ['rare', ...Array(39).fill('common')]) writes.add(request);
  expect([writes.at(0), writes.at(1)]).toEqual(['rare', 'common']);
  writes.add('common');
  expect([writes.at(0), writes.at(1)]).toEqual(['common', 'common']);
});
