/** A failed `using` cleanup throws a `SuppressedError`, which must not hide the errors in it. */

import { inspect } from 'node:util';
import pino from 'pino';
import { describe, expect, test } from 'vitest';
import { messageOf } from '../../../src/peer/api/thrown-values.ts';
import { messageMax } from '../../../src/peer/api/words.ts';
import { Log } from '../../../src/peer/events/log.ts';
import { loggedError } from '../../../src/peer/events/logged-error.ts';
import { describeFailure, errorMax } from '../../../src/peer/jobs/records/describe-failure.ts';

/** Returns what a scope throws if its body, and then each of its cleanups, throws in turn. */
function thrownBy(...errors: unknown[]): unknown {
  try {
    using stack = new DisposableStack();
    for (const error of errors.toReversed()) {
      stack.defer(() => {
        throw error;
      });
    }
  } catch (error) {
    return error;
  }
  return expect.unreachable();
}

const query = new Error('no database');
const rollback = new Error('no rollback');
const close = new Error('no close');
const all = 'no database; cleanup failed: no rollback; cleanup failed: no close';

describe.each([
  ['a message', messageOf, messageMax],
  ['a job record', (thrown) => describeFailure(thrown, errorMax), errorMax],
  ['a logged error', (thrown) => loggedError(thrown).message, 1_000],
])('%s', (_, textOf, lengthMax) => {
  test.each([
    ['two failed cleanups', thrownBy(query, rollback, close)],
    ['a cleanup whose own cleanup failed', thrownBy(query, thrownBy(rollback, close))],
    ['strings', thrownBy('no database', 'no rollback', 'no close')],
    ['a repeated error', thrownBy(query, query, rollback, close)],
  ])('has each error in order, for %s', (_kind, thrown) => {
    expect(textOf(thrown)).toBe(all);
  });

  test("has both errors of a compiler's replacement for SuppressedError", () => {
    const fields = { name: 'SuppressedError', error: rollback, suppressed: query };
    const thrown = Object.assign(new Error('An error was suppressed'), fields);
    expect(textOf(thrown)).toBe('no database; cleanup failed: no rollback');
  });

  test('keeps its limit, and gives each long error a share', () => {
    const text = textOf(thrownBy(...['a', 'b', 'c'].map((it) => new Error(it.repeat(5_000)))));
    expect(text).toMatch(/^a{40,}…?; cleanup failed: b{40,}…?; cleanup failed: c{40,}…?$/);
    expect(text.length).toBeLessThanOrEqual(lengthMax);
  });

  test('starts with the first error, however many cleanups failed', () => {
    const cleanups = Array.from({ length: 2_000 }, (_, index) => new Error(`no close ${index}`));
    const text = textOf(thrownBy(query, ...cleanups));
    expect(text).toMatch(/^no database; cleanup failed: no close 0;/);
    expect(text.length).toBeLessThanOrEqual(lengthMax);
  });

  test('falls back to the outer message if the errors are circular or unreadable', () => {
    const circular = new SuppressedError(null, null, 'outer');
    Object.assign(circular, { error: circular, suppressed: circular });
    const unreadable = new SuppressedError(null, null, 'outer');
    Object.defineProperty(unreadable, 'error', { get: () => expect.unreachable() });
    expect([textOf(circular), textOf(unreadable)]).toEqual(['outer', 'outer']);
  });
});

test('a job record has the cause of each error, and the errors in a cause', () => {
  const fetchError = new Error('fetch failed', { cause: query });
  expect(describeFailure(thrownBy(fetchError, rollback), errorMax)).toBe(
    'fetch failed: no database; cleanup failed: no rollback',
  );
  const wrapper = new Error('Sync failed', { cause: thrownBy(query, rollback, close) });
  expect(describeFailure(wrapper, errorMax)).toBe(`Sync failed: ${all}`);
});

test('pino writes the stack of each error, and the errors in a cause', () => {
  const lines = [];
  const log = new Log(pino({}, { write: (line) => lines.push(JSON.parse(line).err) }), {});
  const err = thrownBy(query, rollback, close);
  log.write('error', 'Failed', { err });
  log.write('error', 'Failed', { err: new Error('Sync failed', { cause: err }) });
  expect(lines).toMatchObject([
    {
      type: 'SuppressedError',
      aggregateErrors: [query, rollback, close].map(({ stack }) => ({ stack })),
    },
    { message: `Sync failed: ${all}` },
  ]);
});

test('passwords and attached data are removed from both errors', () => {
  const failure = () => {
    const error = new Error(`dump postgres://app:${'sesame'.repeat(1_000)}@db/app`);
    return Object.assign(error, { parameters: ['sesame'] });
  };
  const thrown = thrownBy(failure(), failure());
  for (const shown of [loggedError(thrown), messageOf(thrown), describeFailure(thrown, errorMax)]) {
    const text = inspect(shown, { depth: null, showHidden: true });
    expect(text).toContain('dump postgres://app:…@db/app; cleanup failed: dump postgres://app:…@');
    expect(text).not.toContain('sesame');
  }
});
