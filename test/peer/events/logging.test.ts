/**
 * Logging: supported loggers, escaping, redaction, and limits on size and rate.
 */

import { Writable } from 'node:stream';
import { inspect } from 'node:util';
import pino from 'pino';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import winston, { createLogger, transports } from 'winston';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import { messageOf } from '../../../src/peer/api/thrown-values.ts';
import { Log } from '../../../src/peer/events/log.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { fromWinston } from '../../../src/peer/options/winston.ts';
import { RateLimit } from '../../../src/peer/runtime/rate-limit.ts';
import { errorOf, warningsOf } from '../../support/waiting.ts';
import { onePeer } from '../../support/world.ts';

test.each([
  ['a signature in a URL', 'GET /a?sig=sesame&b=1', 'GET /a?sig=…&b=1'],
  ['a token in a command', 'API_TOKEN=sesame sync', 'API_TOKEN=… sync'],
])('%s is redacted', (_, message, expected) => {
  expect(messageOf(new Error(message))).toBe(expected);
});

test.each([
  ['a warning uses the closest winston level', 'warn', ['emerg', 'warning'], ['warning']],
  ['a warning reaches winston with unknown levels', 'warn', ['high', 'low'], ['high']],
  ['a debug line is never promoted', 'debug', ['error', 'warn', 'info'], []],
])('%s', (_, level, names, expected) => {
  const levels = Object.fromEntries(names.map((name, rank) => [name, rank]));
  const written: string[] = [];
  fromWinston({ levels, log: (entry) => written.push(entry.level) })[level]({}, 'Careful');
  expect(written).toEqual(expected);
});

describe('Log', () => {
  test('adds its own fields, such as the peer id, to each line', () => {
    const warn = vi.fn();
    const logger = { debug() {}, info() {}, warn, error() {} };
    new Log(logger, { peer: 'a' }).write('warn', 'Careful', { other: 'b' });
    expect(warn.mock.calls).toEqual([[{ peer: 'a', other: 'b' }, 'Careful']]);
  });

  test('escapes hidden characters for any logger, without modifying the error', () => {
    const [raw, shown] = ['a\u202e\x9b\nb', 'a\\u202e\\x9b\\x0ab'];
    const cause = new AggregateError([new DOMException(raw, 'AbortError')]);
    const err = Object.assign(new TypeError(raw, { cause }), { names: [raw], self: {} });
    err.self = err;
    const lines: string[] = [];
    const warn = (...line: unknown[]) => lines.push(inspect(line, { depth: null }));
    const plain = { debug() {}, info() {}, warn, error() {} };
    for (const logger of [pino({}, { write: (line) => lines.push(line) }), plain]) {
      new Log(logger, {}).write('warn', raw, { from: [{ [raw]: raw }], err });
    }
    expect(JSON.parse(lines[0] ?? '')).toMatchObject({
      msg: shown,
      from: [{ [shown]: shown }],
      err: { type: 'TypeError', stack: expect.stringContaining(`${shown}\n `) },
    });
    expect(lines.map((line) => /^[ -~\n]+$/.test(line))).toEqual([true, true]);
    expect([err.message, err.names]).toEqual([raw, [raw]]);
  });

  test('passes on the same error if it has no hidden characters', () => {
    const [error, err] = [vi.fn(), new Error('plain', { cause: new Error('too') })];
    new Log({ debug() {}, info() {}, warn() {}, error }, {}).write('error', 'Failed', { err });
    expect(error.mock.calls[0]?.[0].err).toBe(err);
  });

  const config = { headers: { Authorization: 'Bearer hunter2' } };
  const httpError = Object.assign(new Error('Status 500'), { code: 'ERR_BAD_RESPONSE', config });
  class Serialized extends Error {
    toJSON() {
      return config;
    }
  }

  /**
   * Returns the line that pino writes, and the lines of loggers that inspect or serialize their
   * fields.
   */
  function linesFor(err: unknown): string[] {
    const lines: string[] = [];
    const warn = (...line: unknown[]) =>
      lines.push(inspect(line, { depth: null }), JSON.stringify(line));
    const plain = { debug() {}, info() {}, warn, error() {} };
    for (const logger of [pino({}, { write: (line) => lines.push(line) }), plain]) {
      new Log(logger, {}).write('warn', messageOf(err), { err });
    }
    expect(lines).toHaveLength(3);
    return lines;
  }

  test.each<[string, unknown]>([
    ['an error', httpError],
    ['a cause', new Error('Sync failed', { cause: httpError })],
    ['a cause that is not an error', new Error('Sync failed', { cause: config })],
    ['an aggregate', new AggregateError([httpError])],
    ['a list of invalid values', Object.assign(new Error('Invalid'), { errors: ['hunter2'] })],
    ['a code that is an object', Object.assign(new Error('Invalid'), { code: config })],
    ['an error with toJSON', new Serialized('Status 500')],
    ['a plain object', { message: 'Status 500', config }],
    ['a redacted message', Object.assign(new Error('Redacted'), { stack: 'Error: hunter2' })],
    ['an array', ['hunter2']],
    ['an object without a prototype', Object.assign(Object.create(null), config)],
    ['an object whose getters throw', new Proxy(config, { get: () => expect.unreachable() })],
  ])('omits the data that is attached to %s', (_, err) => {
    expect(linesFor(err).join()).not.toContain('hunter2');
  });

  test('keeps the type, code, message and stack of an error and its cause', () => {
    const err = Object.assign(new TypeError('Sync failed', { cause: httpError }), { code: 7 });
    expect(JSON.parse(linesFor(err)[0] ?? '').err).toEqual({
      type: 'TypeError',
      code: 7,
      message: 'Sync failed: Status 500',
      stack: expect.stringMatching(/logging.test.ts.*caused by: .*ERR_BAD_RESPONSE.*logging.test/s),
    });
  });

  test('truncates huge and circular errors, and keeps their stack frames', () => {
    const text = '<td>\u202e</td>\n'.repeat(100_000);
    const err = Object.assign(new Error(text), { code: text });
    Object.assign(err, { cause: err, errors: Array(1_000).fill(err) });
    for (const line of [...linesFor(err), ...linesFor(text)])
      expect(line.length).toBeLessThan(40_000);
    expect(linesFor(err)[0]).toContain('logging.test.ts');
  });

  test('does not throw when the logger throws', () => {
    const fail = (): never => {
      throw new Error('full');
    };
    const log = new Log({ debug: fail, info: fail, warn: fail, error: fail }, {});
    expect(() => log.write('error', 'Careful')).not.toThrow();
  });

  test('works with a winston logger', () => {
    const lines: string[] = [];
    const stream = new Writable({ write: (line, _, done) => done(void lines.push(String(line))) });
    const logger = createLogger({ transports: [new transports.Stream({ stream })] });
    const options: PeerOptions = { logger };
    const option = resolveOptions(options).logger;
    new Log(option, { peer: 'a' }).write('warn', 'Careful', { other: 'b' });
    expect(lines.map((line) => JSON.parse(line))).toEqual([
      { level: 'warn', message: 'Careful', peer: 'a', other: 'b' },
    ]);
  });

  test.each([
    ['npm', winston.config.npm.levels, 'debug info warn error'],
    ['cli', winston.config.cli.levels, 'debug info warn error'],
    ['syslog', winston.config.syslog.levels, 'debug info warning error'],
    ['upper-case', { FATAL: 0, ERROR: 1, WARN: 2, INFO: 3, TRACE: 4 }, 'INFO WARN ERROR'],
    ['too few', { fatal: 0, error: 1, info: 2 }, 'info error error'],
    ['only severe', { error: 0, warn: 1 }, 'warn error'],
    ['unknown', { low: 30, high: 10, medium: 20 }, 'high high'],
  ])(
    'with %s levels, winston gets every problem and no promoted routine line',
    (_, levels, expected) => {
      const complaints = vi.spyOn(console, 'error');
      onTestFinished(() => winston.configure({ levels: winston.config.npm.levels }));
      const written: string[] = [];
      const write = (entry, _, done) => done(void written.push(entry.level));
      const options = () => ({
        levels,
        level: Object.keys(levels).sort((a, b) => levels[b] - levels[a])[0],
        transports: [new transports.Stream({ stream: new Writable({ objectMode: true, write }) })],
      });
      const late = createLogger();
      const loggers = [createLogger(options()), createLogger(options()).child({}), late, winston];
      const logs = loggers.map((logger) => new Log(resolveOptions({ logger }).logger, {}));
      // An application may configure its logger after it has created the peer.
      late.configure(options());
      winston.configure(options());
      for (const log of logs) {
        for (const level of ['debug', 'info', 'warn', 'error'] as const)
          log.write(level, 'Careful');
        expect(written.splice(0).join(' ')).toBe(expected);
      }
      expect(complaints).not.toHaveBeenCalled();
    },
  );

  test("gives winston an error's message, stack and causes, but not its attached data", () => {
    const lines = [];
    const stream = new Writable({ write: (line, _, done) => done(void lines.push(String(line))) });
    const logger = createLogger({ transports: [new transports.Stream({ stream })] });
    const cause = Object.assign(new Error('refused'), { code: 'ECONNREFUSED', key: 'sesame' });
    const err = new TypeError('no database', { cause });
    new Log(resolveOptions({ logger }).logger, {}).write('error', 'Failed', { err });
    const stack = expect.stringContaining('logging.test.ts');
    expect(JSON.parse(lines[0]).err).toEqual({
      name: 'TypeError',
      message: 'no database',
      stack,
      cause: { name: 'Error', code: 'ECONNREFUSED', message: 'refused', stack },
    });
  });

  test('accepts false as its logger', () => {
    expect(() => new Log(false, {}).write('error', 'Careful')).not.toThrow();
  });
});

test('errors and warnings escape a name in their message, but not in their fields', async () => {
  const { world, peer } = await onePeer();
  const [name, warnings] = ['a\u202e\x9b', warningsOf(peer)];
  const message = expect.stringContaining('a\\u202e\\x9b');
  await world.run(peer.acquire(name));
  await world.run(peer.semaphore(name, 1).acquire());
  const permit = () => errorOf(peer.semaphore(name, 1).acquire({ timeout: 10 }));
  const calls = [
    errorOf(peer.acquire(name, { timeout: 10 })),
    errorOf(peer.locks.request(`-${name}`, () => {})),
    ...Array.from({ length: 6 }, permit),
  ];
  const errors = await world.run(Promise.all(calls), 100);
  expect(errors).toMatchObject(calls.map(() => ({ message })));
  expect(errors[0]).toMatchObject({ names: [name] });
  void errorOf(peer.locks.request(`b${name}`, () => peer.acquire(`b${name}`, { timeout: 9_000 })));
  await world.advance(9_000);
  expect(warnings).toMatchObject([{ message }]);
});

test.each(['discover', 'listen'])('an invalid %s error omits its password', (key) => {
  const options = { [key]: 'redis://app:hunter2@cache:6379' };
  expect(() => resolveOptions(options)).toThrow('"redis://app:…@cache:6379"');
});

describe('RateLimit', () => {
  test('passes one event per key in each interval, and counts the suppressed ones', () => {
    const limit = new RateLimit(1_000);
    expect(limit.pass('x', 0)).toBe(0);
    expect(limit.pass('x', 10)).toBeNull();
    expect(limit.pass('y', 10)).toBe(0);
    expect(limit.pass('x', 999)).toBeNull();
    expect(limit.pass('x', 1_000)).toBe(2);
    expect(limit.pass('x', 2_500)).toBe(0);
  });

  test('remembers at most 1,000 keys', () => {
    const limit = new RateLimit(1_000);
    for (let kind = 0; kind <= 1_000; kind++) limit.pass(`${kind}`, 0);
    expect(limit.pass('0', 1)).toBe(0);
    expect(limit.pass('1000', 1)).toBeNull();
  });
});
