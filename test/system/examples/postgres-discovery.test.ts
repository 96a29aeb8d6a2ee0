/** The timing and validation of the PostgreSQL discovery example. The long test checks its SQL. */

import { inspect } from 'node:util';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { register } from '../../../examples/deploy/postgres-discovery.mjs';

const address = '10.0.0.1:7400';
const url = 'postgres://billing:hunter2@localhost/billing';
const query = vi.fn();
const countStalled = vi.fn();
const options = {
  query: (text: string, values: unknown[]) =>
    text.includes('pg_locks') ? countStalled() : query(text, values),
  service: 'billing',
  address,
};
const advance = vi.advanceTimersByTimeAsync;
const hang = () => new Promise(() => {});
const answer = async () => ({ rows: [] });
const answerAfter = (ms: number) => () => new Promise((done) => setTimeout(done, ms, { rows: [] }));
const logs = () => vi.mocked(console.error).mock.calls.flat();

beforeEach(() => {
  vi.useFakeTimers();
  query.mockReset().mockImplementation(answer);
  countStalled.mockReset().mockResolvedValue({ rows: [{ stalled: '0' }] });
  vi.spyOn(console, 'error').mockImplementation(() => {});
  vi.spyOn(process, 'exit').mockImplementation(() => vi.clearAllTimers() as never);
});
afterEach(() => vi.useRealTimers());

test.each([
  [{ query: undefined }, /"query" must be a function, received undefined\. Pass/],
  [{ query: { password: 'hunter2' } }, /"query" .* received a value of type object/],
  [{ query: url }, /"query" .* received a value of type string/],
  [{ service: undefined }, /"service" .* received undefined\. Use/],
  [{ service: '' }, /"service" .* received ""/],
  [{ service: url }, /"service" .* received a string of length 44/],
  [{ address: 'undefined:7400' }, /"address" must be ip:port .* received "undefined:7400"\. Use/],
  [{ address: '10.0.0.1' }, /"address"/],
  [{ address: '10.0.0.1:0' }, /"address"/],
  [{ address: '10.0.0.1:65536' }, /"address"/],
  [{ address: '0.0.0.0:7400' }, /"address"/],
  [{ address: '[::ffff:0.0.0.0]:7400' }, /"address"/],
  [{ address: '[::]:7400' }, /"address"/],
  [{ address: 'fd00::1:7400' }, /"address"/],
  [{ address: '[fe80::1%eth0]:7400' }, /"address"/],
  [{ address: url }, /"address"/],
  [{ ttl: 180 }, /"ttl" must be an integer from 8000 .* received 180\. Use milliseconds/],
  [{ ttl: '180000' }, /"ttl" .* received "180000"/],
  [{ ttl: Number.NaN }, /"ttl" .* received NaN/],
  [{ ttl: 86_400_001 }, /"ttl"/],
  [{ tll: 9_000 }, /query, service, address or ttl, received "tll"/],
])('rejects %o without a query or a secret', async (changed, message) => {
  const error = await register({ ...options, ...changed }).catch((it: Error) => it);
  expect(error.message).toMatch(message);
  expect(inspect(error)).not.toContain('hunter2');
  expect(query).not.toHaveBeenCalled();
});

test('rejects a missing argument', async () => {
  await expect(register()).rejects.toThrow('must be an object, received undefined');
});

test('accepts an IPv6 address', async () => {
  const { discover } = await register({ ...options, address: '[fd00::1]:7400' });
  expect(await discover()).toEqual(['[fd00::1]:7400']);
});

test.each([
  ['ECONNREFUSED', () => Promise.reject({ message: '', code: 'ECONNREFUSED' })],
  ['no response within 4000 ms', answerAfter(200_000)],
  ['must resolve to { rows }', async () => []],
  ['must return each row as { address }', async () => ({ rows: [['10.0.0.2:7400']] })],
])('register rejects and stops if its row is not committed: %s', async (reason, fail) => {
  query.mockImplementation(fail);
  await Promise.all([expect(register(options)).rejects.toThrow(reason), advance(300_000)]);
  expect(query).toHaveBeenCalledOnce();
  expect(process.exit).not.toHaveBeenCalled();
});

test('renews every 2 s, even if the peer never calls discover', async () => {
  await register(options);
  await advance(400_000);
  expect(query).toHaveBeenCalledTimes(201);
  expect(countStalled).toHaveBeenCalledOnce();
  expect(logs()).toEqual([]);
});

test('each list comes from a new renewal, and keeps a shared address', async () => {
  const { discover } = await register(options);
  query.mockImplementationOnce(hang).mockResolvedValueOnce({ rows: [{ address }] });
  await advance(2_000);
  expect(await discover()).toEqual([address, address]);
  expect(query.mock.calls[2]).toEqual(query.mock.calls[0]);
});

test('exits within 99% of ttl after sending the last acknowledged renewal', async () => {
  await register(options);
  query.mockImplementation(hang).mockImplementationOnce(answerAfter(100_000));
  await advance(2_000 + 177_000);
  expect(process.exit).not.toHaveBeenCalled();
  vi.setSystemTime(0); // the wall clock must not matter
  await advance(300);
  expect(process.exit).toHaveBeenCalledWith(1);
  expect(logs().at(-1)).toContain('is exiting');
  expect(new Set(query.mock.calls.map(([text]) => text)).size).toBe(1); // the row stays listed
});

test('an overtaken renewal neither shortens the deadline nor logs a failure', async () => {
  await register({ ...options, ttl: 8_000 });
  query.mockImplementationOnce(answerAfter(20_500));
  await advance(30_000);
  expect(logs()).toEqual([]);
});

test('exits after a long pause, even if a renewal succeeds before any timer runs', async () => {
  const { discover } = await register(options);
  const clock = vi.spyOn(performance, 'now').mockReturnValue(180_000);
  await discover();
  clock.mockRestore();
  expect(process.exit).toHaveBeenCalledWith(1);
});

test.each([
  ['fails', () => Promise.reject(new Error('refused')), /refused\. It will exit in 175 s/],
  ['hangs', hang, /no response within 4000 ms\. It will exit in 171 s/],
])('logs once when the database %s, and once when it recovers', async (_, fail, message) => {
  await register(options);
  query.mockImplementation(fail);
  await advance(10_000);
  query.mockImplementation(answer);
  await advance(400_000);
  expect(logs()).toEqual([expect.stringMatching(message), expect.stringContaining('again')]);
});

test.each([url, 'host=localhost password=hunter2'])('redacts %s in errors', async (text) => {
  const { discover, leave } = await register(options);
  query.mockRejectedValue(new Error(`cannot connect to ${text}`));
  const error = await discover().catch((it: Error) => it);
  await leave();
  expect(logs()).toHaveLength(2);
  expect(inspect([error, logs()])).not.toContain('hunter2');
});

test('keeps at most eight queries pending, and resumes when they finish', async () => {
  const { discover } = await register(options);
  query.mockClear().mockImplementation(answerAfter(100_000));
  await advance(90_000);
  expect(query).toHaveBeenCalledTimes(8);
  await expect(discover()).rejects.toThrow('8 queries are unanswered');
  query.mockImplementation(answer);
  await advance(400_000);
  expect(process.exit).not.toHaveBeenCalled();
});

test.each([
  ['finds stalled writes', async () => ({ rows: [{ stalled: '4' }] })],
  ['fails', () => Promise.reject(new Error('timeout'))],
  ['hangs', hang],
])('stops writing, and still exits in time, if the check %s', async (_, check) => {
  await register(options);
  query.mockClear().mockImplementation(hang);
  countStalled.mockImplementation(check);
  await advance(177_300);
  expect(query).toHaveBeenCalledOnce();
  expect(process.exit).toHaveBeenCalledWith(1);
});

test('writes no row if register has timed out during the check', async () => {
  countStalled.mockImplementation(answerAfter(5_000));
  await Promise.all([expect(register(options)).rejects.toThrow('no response'), advance(6_000)]);
  expect(query).not.toHaveBeenCalled();
});

test('after leave, an instance does not list, renew or exit', async () => {
  const { discover, leave } = await register(options);
  query.mockImplementationOnce(answerAfter(1_000));
  const pending = expect(discover()).rejects.toThrow('leave() was called');
  await leave();
  await leave();
  await expect(discover()).rejects.toThrow('Call leave() after peer.close()');
  await Promise.all([pending, advance(400_000)]);
  expect(query).toHaveBeenCalledTimes(3);
  expect(logs()).toEqual([]);
  expect(vi.getTimerCount()).toBe(0);
});

test('an unresponsive database delays leave by at most 4 s', async () => {
  const { leave } = await register(options);
  query.mockImplementation(hang);
  await Promise.all([leave(), advance(4_000)]);
  expect(logs()).toEqual([expect.stringContaining('may stay listed')]);
});
