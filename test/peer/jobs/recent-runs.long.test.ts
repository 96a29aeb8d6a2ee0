/** A schedule's recent runs on the voters (rule 15.39). */

import { expect, onTestFinished, test, vi } from 'vitest';
import { parseFrame } from '../../../src/peer/codec/frame-codec.ts';
import { recentRuns } from '../../../src/peer/jobs/records/recent-runs.ts';
import { RecordAccess } from '../../../src/peer/jobs/records/record-access.ts';
import { recordName } from '../../../src/peer/jobs/records/record-names.ts';
import type { HeldLock } from '../../../src/peer/locks/held-lock.ts';
import { defaultLimits } from '../../../src/protocol/model/options.ts';
import { threeWithJob } from './job-world.ts';
import { largestRecord, recentRunCases } from './recent-run-cases.ts';
import { dayMs } from './recorded-job.ts';

test.each(Object.entries(recentRunCases))('%s', (_, play) => play());

test('20,000 full lists fit the default limits, and are copied to a new voter', async () => {
  const { run, size } = await largestRecord('n'.repeat(100), 'e'.repeat(200));
  expect(recentRuns(run).occurrences).toHaveLength(10);
  // The results of runOnce may use the other half.
  expect(20_000 * size).toBeLessThan(defaultLimits.recordBytesMax / 2);

  const { world, a, c, job } = await threeWithJob();
  const read = vi.spyOn(RecordAccess.prototype, 'read');
  onTestFinished(() => read.mockRestore());
  await job.fire([a], job.wall);
  const records = read.mock.contexts[0] as RecordAccess;
  const acquiring = Array.from({ length: 500 }, (_, at) => a.acquire(`writer:${at}`));
  const locks = (await world.run(Promise.all(acquiring))) as HeldLock[];
  const content = { value: JSON.stringify(run), keepMs: dayMs, isHistory: true };
  for (let batch = 0; batch < 40; batch++) {
    const writes = locks.map((lock, at) => {
      return records.write(lock, recordName('last', `${batch}-${at}`.padEnd(100, 'n')), content);
    });
    await world.run(Promise.all(writes));
  }

  const copied = { count: 0, isComplete: false };
  world.network.onSend = ({ from, to, bytes }) => {
    const parsed = parseFrame(bytes);
    if (from !== 'a' || to !== 'c' || !parsed.ok) return;
    for (const message of parsed.frame.messages) {
      if (message.type !== 'copy') continue;
      copied.count += message.slots.filter((it) => it.record?.value === content.value).length;
      copied.isComplete = message.ends === 'complete';
    }
  };
  await job.restart(c);
  expect(copied).toEqual({ count: 20_000, isComplete: true });
});
