/** Passwords, keys and tokens stay out of logs, warnings and job records. */

import { inspect } from 'node:util';
import { expect, test } from 'vitest';
import { redact } from '../../../src/peer/api/redact.ts';
import { messageOf } from '../../../src/peer/api/thrown-values.ts';
import { loggedError } from '../../../src/peer/events/logged-error.ts';
import { describeFailure } from '../../../src/peer/jobs/records/describe-failure.ts';
import { healthAfter } from '../../../src/peer/jobs/records/job-health.ts';
import type { LastRun } from '../../../src/peer/jobs/records/last-run.ts';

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
  'request to https://a.test/rates?api_key=$&access_token=$&base=EUR failed',
  'https://b.s3.test/k?X-Amz-Credential=$&X-Amz-Expires=60&X-Amz-Signature=$',
  'https://b.s3.test/k?X-Amz-Security-Token=$&X-Amz-SignedHeaders=host',
  'https://b.s3.test/k?AWSAccessKeyId=$&Expires=1700000000&Signature=$',
  'https://a.blob.test/c/b?sv=2022-11-02&sp=r&sig=$&spr=https',
  'https://maps.test/api/geocode/json?address=Oslo&key=$',
  'https://a.test/data?appid=$&subscription-key=$&auth=$&jwt=$&hmac=$',
  'https://shop.test/callback?code=$&scope=email',
  'https://shop.test/callback#access_token=$&token_type=bearer&id_token=$',
  'https://a.test/token?client_id=shop&client_secret=$&client_assertion=$&code_verifier=$',
  'https://a.test/cart;jsessionid=$',
  'https://a.test/?user[apiKey]=$&user%5Btoken%5D=$',
  'https://a.test/login?next=https://b.test/?token=$',
  'https://a.test/login?next=https%3A%2F%2Fb.test%3Ftoken%3D$',
  '<Url>https://a.test/?sp=r&amp;sig=$</Url>',
  '{"url":"https://a.test/?sp=r\\u0026sig=$","status":403}',
  "GET '/rates?apikey=$' (see https://a.test/?key=$), or https://a.test/?token=$: 403",
  'git clone https://$@github.test/shop/app.git',
  'nats://$@a.test:4222 and amqp://$@b.test',
  'POST https://hooks.slack.com/services/T01/B02/$ failed',
  'POST https://discord.com/api/webhooks/123/$?wait=true',
  'POST https://api.telegram.org/bot123:$/sendMessage',
  'AccountName=shop;AccountKey=$;EndpointSuffix=a.test',
  'GITHUB_TOKEN=$ AWS_SECRET_ACCESS_KEY=$ deploy --api-key=$ --secret=$ app',
])('hides each $ in %s', (template) => {
  const shown = template.replaceAll('$', '…');
  for (const secret of ['sesame_A1-b2', '4%2F0sesame%3D', '12345678.sesame']) {
    expect(redact(template.replaceAll('$', secret))).toBe(shown);
  }
  expect(redact(shown)).toBe(shown);
});

test.each([
  ['/?api_key=1&access_token=2&token=x&sig=a/b+c=', '/?api_key=…&access_token=…&token=…&sig=…'],
  ['/?client_secret=se;sa"me&a=1', '/?client_secret=…&a=1'],
  ['https://ghp_sesame:x-oauth-basic@github.test', 'https://…:…@github.test'],
  ['https://sk_live_sesame:@api.test', 'https://…:…@api.test'],
  ['https://x-access-token:sesame@github.test', 'https://x-access-token:…@github.test'],
  ['Token=a;Password="open sesame"', 'Token=…'],
  ['postgres://app:se&secret=same@db/app', 'postgres://app:…@db/app'],
  ['["/?client_secret=a","redis://app:se&same@db"]', '["/?client_secret=…'],
  ['/?secret=a;pwd="open sesame"', '/?secret=…'],
  ['API_TOKEN="open sesame" sync', 'API_TOKEN=… sync'],
])('%s is shown as %s', (text, shown) => {
  expect(redact(text)).toBe(shown);
});

test('hides a key in a run that an earlier release saved', () => {
  const error = 'GET /?api_key=sesame';
  const runs = [
    { end: { outcome: 'failed', afterMs: 1, error } },
    { end: null, prior: { failures: 1, lastError: error } },
  ];
  for (const run of runs) expect(healthAfter(run as LastRun).lastError).toBe('GET /?api_key=…');
});

test.each([
  'stale write: token=42, expected token=301408176.1227 (fencing_token=43n, token=undefined)',
  'PUT https://store.test/items/7?token=1823456789012345678&fencingToken=42 failed',
  'Key (id)=(5) already exists',
  'cache miss for key=user:12345678, exit code=ECONNRESET',
  'https://a.test/?code=404&key=name&country_code=NO-03-0301&author=someone-else&design=landscape',
  'https://a.test/?sort_key=created_at&partitionKey=customers&max_tokens=100&keyword=distributed',
  'https://a.test/?api_key=&page=2',
  'postgres://reporting_service@db/app and git+ssh://deploy-user@a.test/repo',
  'https://alice@a.test/repo and https://registry.test/@scope/name',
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
