import { expect, test } from 'vitest';
import { readRecording } from './recording.ts';
import { allRows } from './rows.ts';

test('each row is recorded, as `npm run search -- deploys --record --only ROW` does', () => {
  const recording = readRecording();
  expect(allRows.filter((row) => !recording.has(row)).map(({ name }) => name)).toEqual([]);
});

test('a row loses its result if its setup changes, but not if it is accepted as worse', () => {
  const changed = { ...allRows[0], instances: 7 };
  const accepted = { ...allRows[0], mayBeWorseThan: ['0123abcd'] };
  expect([...readRecording([changed, accepted]).keys()]).toEqual([accepted]);
});
