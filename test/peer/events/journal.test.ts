/** The recent events that a peer keeps for observers. */

import { EventEmitter } from 'node:events';
import { expect, test } from 'vitest';
import { Journal } from '../../../src/peer/events/journal.ts';

test('a repeated warning does not evict the last warning of a different type', () => {
  const events = new EventEmitter();
  const journal = new Journal({ wall: () => 0 } as never, { add: events.on.bind(events) } as never);
  events.emit('warning', { type: 'two-meshes', message: 'once' });
  for (let count = 1; count <= 100; count += 1) {
    events.emit('warning', { type: 'refused', message: `${count}` });
  }
  expect(journal.warnings).toHaveLength(32);
  expect(journal.warnings.slice(0, 2)).toMatchObject([{ message: 'once' }, { message: '70' }]);
  expect(journal.warnings.at(-1)).toMatchObject({ message: '100' });
});

test.each([
  ['one job that fails with different errors', (n: number) => ({ job: 'x', message: `e${n}` })],
  ['many jobs that fail', (n: number) => ({ job: `x${n}`, message: 'failed' })],
])('the warnings of %s do not evict other warnings', (_, fieldsOf) => {
  const events = new EventEmitter();
  const journal = new Journal({ wall: () => 0 } as never, { add: events.on.bind(events) } as never);
  const others = ['web-1', 'web-2'].map((id) => ({ message: `Refused ${id}` }));
  for (const other of others) events.emit('warning', { type: 'refused', ...other });
  for (let n = 0; n < 100; n++) events.emit('warning', { type: 'job-failed', ...fieldsOf(n) });
  expect(journal.warnings.slice(0, 2)).toMatchObject(others);
});

test("a job's repeated failures do not evict the only failure of a different job", () => {
  const events = new EventEmitter();
  const journal = new Journal({ wall: () => 0 } as never, { add: events.on.bind(events) } as never);
  for (const job of ['nightly', ...Array(100).fill('often')]) {
    events.emit('warning', { type: 'job-failed', job, message: 'failed' });
  }
  expect(journal.warnings[0]).toMatchObject({ job: 'nightly' });
});
