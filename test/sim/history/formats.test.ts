/** Parsing and formatting of histories. */

import { describe, expect, test } from 'vitest';
import { formatHistory, parseHistory } from '../../../src/sim/history/ndjson.ts';
import type { HistoryOperation } from '../../../src/sim/history/operation.ts';

const history: readonly HistoryOperation[] = [
  { client: 'a', op: 'acquire', names: ['x'], call: 0, return: 2, result: 'ok', token: 7 },
  { client: 'b', op: 'try', names: ['x'], call: 1, return: 4, result: 'busy' },
  { client: 'a', op: 'look', names: ['x'], call: 5, return: 5, result: 'held' },
  { client: 'c', op: 'acquire', names: ['x'], call: 6, return: null, result: 'unknown' },
  { client: 'a', op: 'lost', names: ['x'], call: 7, return: 9, result: 'ok' },
];

describe('parseHistory()', () => {
  test('parses the output of formatHistory(), even after a byte order mark', () => {
    expect(parseHistory(`\uFEFF${formatHistory(history)}`)).toEqual(history);
  });

  test('skips empty lines, but counts them in line numbers', () => {
    const text = `\n${formatHistory(history.slice(0, 1))}\n\r\n{"client":1}\n`;
    expect(() => parseHistory(text)).toThrow(
      'Cannot read history: line 5: client must be a string, received 1',
    );
  });

  const good = { client: 'a', op: 'try', names: ['x'], call: 1, return: 2, result: 'ok' };
  const faults: readonly (readonly [Record<string, unknown>, string])[] = [
    [
      { op: 'steal' },
      'invalid op "steal". Valid values: acquire, try, downgrade, release, lost, look',
    ],
    [{ names: [] }, 'names must be a non-empty array of strings or { name, mode } objects'],
    [{ names: ['x', { name: 'x' }] }, 'names must be unique'],
    [{ names: [{ name: 'x', mode: 'both' }] }, 'mode must be exclusive or shared, received "both"'],
    [{ mode: 'both' }, 'mode must be exclusive or shared, received "both"'],
    [{ call: '1' }, 'call must be a number, received "1"'],
    [{ return: 0 }, 'return must be at least 1 (the time of the call), received 0'],
    [{ return: 'soon' }, 'return must be a number or null, received "soon"'],
    [{ return: null }, 'result must be "unknown" when "return" is null, received "ok"'],
    [
      { result: 'held' },
      'invalid result "held". Valid values for op "try": ok, busy, timeout, failed, unknown',
    ],
    [{ op: 'release', token: 3 }, 'token must be omitted unless the lock was granted, received 3'],
    [{ token: 'x' }, 'token must be an integer no greater than 2^53 - 1, received "x"'],
    [{ token: 1.5 }, 'token must be an integer no greater than 2^53 - 1, received 1.5'],
    [
      { token: 2 ** 53 },
      'token must be an integer no greater than 2^53 - 1, received 9007199254740992',
    ],
    [{ permits: 0 }, 'permits must be an integer of at least 1, received 0'],
    [{ hold: 1 }, 'hold must be a string, received 1'],
  ];

  test.each(faults)('rejects %j', (fields, message) => {
    const text = `${JSON.stringify(good)}\n${JSON.stringify({ ...good, ...fields })}\n`;
    expect(() => parseHistory(text)).toThrow(`Cannot read history: line 2: ${message}`);
  });

  test('rejects a line that is not a JSON object', () => {
    expect(() => parseHistory('{"client"')).toThrow(
      'Cannot read history: line 1 must be a JSON object, received {"client"',
    );
    expect(() => parseHistory('[]')).toThrow('line 1: must be an object, received []');
  });
});
