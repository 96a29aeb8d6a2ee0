/** Passwords stay out of logs, warnings and job records. */

import { inspect } from 'node:util';
import { expect, test } from 'vitest';
import { redact } from '../../../src/peer/api/redact.ts';
import { messageOf } from '../../../src/peer/api/thrown-values.ts';
import { loggedError } from '../../../src/peer/events/logged-error.ts';
import { describeFailure } from '../../../src/peer/jobs/records/describe-failure.ts';

test.each([
  ['pg_dump postgres://app:sesame@db/app -f x', 'pg_dump postgres://app:…@db/app -f x'],
  ['redis://:sesame@a and amqp://b:1234@c:5672', 'redis://:…@a and amqp://b:…@c:5672'],
  ['smtp://me@a.test:se@sa/m:e@b.test', 'smtp://me@a.test:…@b.test'],
  ['postgres://db/app?password=se@same&ssl=1', 'postgres://db/app?password=…&ssl=1'],
  ['["http://a:80","mysql://b:sesame@c"]', '["http://a:80","mysql://b:…@c"]'],
  ['GET /login?db.password=sesame failed', 'GET /login?db.password=… failed'],
  ['postgres://app:12,sesame@db', 'postgres://app:…@db'],
  ['jdbc:sqlserver://db;password=se&same', 'jdbc:sqlserver://db;password=…'],
  ['PGPASSWORD=se&same pg_dump app', 'PGPASSWORD=… pg_dump app'],
  ['MYSQL_PWD="open \\" sesame" mysql "app"', 'MYSQL_PWD=… mysql "app"'],
  ["host=db password='open sesame' user='app'", "host=db password=… user='app'"],
  ['mysqldump --password=sesame app', 'mysqldump --password=… app'],
  ['mysqldump --password="open ses\nat dump', 'mysqldump --password=…\nat dump'],
  ['postgres://app:sesamepwd=x@db/app', 'postgres://app:…@db/app'],
  ['jdbc:sqlserver://db:1433;password=se@same', 'jdbc:sqlserver://db:1433;password=…'],
  ["cd /&&PGPASSWORD='open sesame' psql", 'cd /&&PGPASSWORD=… psql'],
])('%s is shown as %s', (text, shown) => {
  expect(redact(text)).toBe(shown);
});

test.each([
  'GET http://api.test:8080/users/me@a.test failed',
  'at file:///C:/app/node_modules/@scope/name/index.js:1:2',
  'http://[::1]:80/@me',
  'password authentication failed for user app',
  'ssh://git@a.test:22/repo',
  '{"url":"http://api","user":"me@a.test"}',
])('%s is unchanged', (text) => {
  expect(redact(text)).toBe(text);
});

test.each([1, 1_000])('a password of %d words is removed before truncation', (count) => {
  const failure = () => new Error(`dump postgres://app:${'sesame'.repeat(count)}@db/app`);
  const errors = [failure(), new Error('a', { cause: failure() }), new AggregateError([failure()])];
  for (const thrown of [...errors, failure().message]) {
    const shown = inspect([loggedError(thrown), messageOf(thrown), describeFailure(thrown, 200)]);
    expect(shown).toContain('postgres://app:…@db/app');
    expect(shown).not.toContain('sesame');
  }
});
