/** A job's record that earlier releases wrote before the mesh was upgraded (rule 15.3). */

import { expect, test } from 'vitest';
import { findInPages, hasTimeIn } from '../../../src/peer/jobs/singletons/due-times.ts';
import { dayMs, readJobRecord } from '../../../src/peer/jobs/singletons/job-record.ts';
import { exactly } from '../../../src/peer/jobs/singletons/occurrence.ts';
import type { StoredRecord } from '../../../src/protocol/model/record.ts';
import { due } from './job-world.ts';

function read(fields: object) {
  const value = JSON.stringify({ origin: 1, count: 70, runs: [], series: [], ...fields });
  return readJobRecord({ value, keepMs: dayMs, ageMs: 0 } as StoredRecord);
}

test('a record without ranges keeps its due times', () => {
  const { ranges, series } = read({ series: [[due, due, 0]], horizon: 0 });
  expect([ranges, hasTimeIn(series, exactly(due))]).toEqual([[], true]);
});

test('a time does not run if it may have been dropped, whatever the reason', async () => {
  const record = read({ ranges: [[dayMs, 0, due, 'too-old']] });
  const pages = { wall: due, keepMs: dayMs, access: async () => '' };
  expect(await findInPages(record, exactly(due - 1), pages)).toBe('no-room');
  expect(await findInPages(record, exactly(due + 1), pages)).toBe('new');
});
