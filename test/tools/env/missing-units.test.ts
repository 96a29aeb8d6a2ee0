/** A small duration without a unit was probably meant as seconds. */

import { expect, test, vi } from 'vitest';
import { readOptions } from '../../../src/tools/cli/run/run-options.ts';
import { optionsFromEnv } from '../../../src/tools/env/index.ts';

function warningsOf(read: () => void): unknown[] {
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  read();
  return spy.mock.calls.map(([message]) => message);
}

test.each([
  ['DISCOVERY_DELAY', '60', true],
  ['DISCOVERY_DELAY', '300\n', true],
  ['LEASE', '120', true],
  ['LINGER', '5', true],
  ['PREPARE_TIMEOUT', '10', true],
  ['DEADLOCK_PROBE_AFTER', '1.5', true],
  ['MAX_CLOCK_AHEAD', '3600', true],
  ['DISCOVERY_DELAY', '0', false],
  ['DISCOVERY_DELAY', '60ms', false],
  ['DISCOVERY_DELAY', '1000', false],
  ['LINGER', '100', false],
])('%s=%j warns: %s', (name, text, warns) => {
  const env = { LOCKMESH_DISCOVER: '~/locks', [`LOCKMESH_${name}`]: text };
  const warning = expect.stringMatching(`LOCKMESH_${name}: .* means ${Number(text)} ms`);
  expect(warningsOf(() => optionsFromEnv({}, env))).toEqual(warns ? [warning] : []);
});

test('a flag, which has its own warning, causes no environment variable warning', () => {
  expect(warningsOf(() => readOptions({ discover: '~/locks', lease: '120' }))).toEqual([]);
});
