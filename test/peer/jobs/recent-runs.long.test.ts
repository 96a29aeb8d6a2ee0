/** A schedule's recent runs on the voters (rule 15.39). */

import { expect, onTestFinished, test, vi } from 'vitest';
import type { Peer } from '../../../src/peer/api/peer.ts';
import { parseFrame } from '../../../src/peer/codec/frame-codec.ts';
import type { LastRun } from '../../../src/peer/jobs/records/last-run.ts';
import { recentRuns } from '../../../src/peer/jobs/records/recent-runs.ts';
import { RecordAccess } from '../../../src/peer/jobs/records/record-access.ts';
import { recordName } from '../../../src/peer/jobs/records/record-names.ts';
import type { HeldLock } from '../../../src/peer/locks/held-lock.ts';
import { defaultLimits } from '../../../src/protocol/model/options.ts';
import { sizeOf, smallBytesMax } from '../../../src/protocol/model/record.ts';
import { meshOfThree, type World } from '../../support/world.ts';
import { threeWithJob } from './job-world.ts';
import { dayMs } from './recorded-job.ts';

const minute = 60_000;

interface Write {
  readonly run: LastRun;
  readonly size: number;
}

interface Stage {
  readonly world: World;
  readonly a: Peer;
  readonly b: Peer;
  /** The schedule's writes so far. */
  readonly writes: readonly Write[];
  /** Resolves when the next write has been sent. */
  nextWrite(): Promise<void>;
  /** Returns the number of a due time. The first is 1. */
  numberOf(due: number | Date): number;
  /** Advances to 30 s after a due time. */
  pass(number: number): Promise<unknown>;
  /** Describes the last write's occurrences, oldest first. */
  story(): string[];
}

/** Plays a case on three peers, and watches what they write. */
async function onStage(play: (stage: Stage) => Promise<void>): Promise<void> {
  const { world, a, b } = await meshOfThree();
  const wall = (): number => world.wallAtZero + world.now;
  const zero = Math.floor(wall() / minute) * minute;
  const numberOf = (due: number | Date): number => (+due - zero) / minute;
  const pass = (number: number) => world.advance(zero + (number + 0.5) * minute - wall());
  const writes: Write[] = [];
  let written = Promise.withResolvers<void>();
  const nextWrite = () => written.promise;
  const story = (): string[] =>
    recentRuns(lastOf(writes).run)
      .occurrences.toReversed()
      .map((it) =>
        it.outcome === 'skipped'
          ? `${numberOf(it.firstDue)}-${numberOf(it.due)} ${it.reason}`
          : `${numberOf(it.due)} ${it.outcome} #${it.attempts}`,
      );
  const { writeThroughClose } = RecordAccess.prototype;
  RecordAccess.prototype.writeThroughClose = function (lock, name, content) {
    if (name.startsWith('lockmesh:last:')) {
      writes.push({ run: JSON.parse(content.value), size: sizeOf(name, content) });
      written.resolve();
      written = Promise.withResolvers();
    }
    return writeThroughClose.call(this, lock, name, content);
  };
  try {
    await play({ world, a, b, writes, nextWrite, numberOf, pass, story });
  } finally {
    RecordAccess.prototype.writeThroughClose = writeThroughClose;
  }
}

function lastOf<T>(list: readonly T[]): T {
  const last = list.at(-1);
  expect(last).toBeDefined();
  return last;
}

/** Runs a job that always fails until its list is full, and returns its largest record. */
async function largestRecord(name: string, message: string): Promise<Write> {
  let bySize: Write[] = [];
  await onStage(async ({ a, pass, writes }) => {
    a.schedule(name, minute, () => Promise.reject(new Error(message)));
    await pass(11);
    bySize = writes.toSorted((one, other) => one.size - other.size);
  });
  return lastOf(bySize);
}

test('failures, skips and the latest error outlast a success and a takeover', () =>
  onStage(async ({ a, b, numberOf, pass, story, writes }) => {
    const work = ({ due }: { due: Date }): void => {
      if (numberOf(due) === 2) throw new Error('No reply from postgres://app:hunter2@db');
    };
    const job = a.schedule('job', minute, work, { retries: 1, catchUp: 0 });
    await pass(2);
    const { end, startedAt } = lastOf(writes).run;
    await job.stop();
    await pass(4);
    b.schedule('job', minute, work, { catchUp: 0 });
    await pass(6);
    expect(story()).toEqual([
      '1 succeeded #1',
      '2 failed #2',
      '3-4 unavailable',
      '5 succeeded #1',
      '6 succeeded #1',
    ]);
    expect(recentRuns(lastOf(writes).run).latestError).toEqual({
      message: 'No reply from postgres://app:…@db',
      at: startedAt + Number(end?.afterMs),
    });
  }));

test('the list keeps ten occurrences, with two writes for each', () =>
  onStage(async ({ a, pass, story, writes }) => {
    a.schedule('job', minute, () => {});
    await pass(12);
    const expected = Array.from({ length: 10 }, (_, at) => `${at + 3} succeeded #1`);
    expect([story(), writes.length]).toEqual([expected, 24]);
  }));

test('the due times during a long run are listed as an overlap', () =>
  onStage(async ({ a, numberOf, pass, story, writes }) => {
    const { promise: slow, resolve: finish } = Promise.withResolvers<void>();
    a.schedule('job', minute, ({ due }) => numberOf(due) === 1 && slow);
    await pass(4);
    expect(story()).toEqual(['1 null #1']);
    finish();
    await pass(5);
    expect(story()).toEqual(['1 succeeded #1', '2-3 overlap', '4 succeeded #1', '5 succeeded #1']);
    const oldest = lastOf(recentRuns(lastOf(writes).run).occurrences);
    expect(oldest).toEqual({ ...oldest, durationMs: writes[1]?.run.end?.afterMs });
  }));

test('a series of skips is one entry, and a manual run takes its due time out', () =>
  onStage(async ({ a, pass, story, world }) => {
    const schedule = () => a.schedule('job', minute, () => {}, { catchUp: 0 });
    let job = schedule();
    await pass(1);
    for (const number of [3, 5]) {
      await job.stop();
      await pass(number);
      job = schedule();
      await world.advance(12_000);
    }
    expect(story()).toEqual(['1 succeeded #1', '2-5 unavailable']);
    await world.run(job.run(), 1_000);
    expect(story()).toEqual(['1 succeeded #1', '2-4 unavailable', '5 succeeded #1']);
  }));

test('skips that were reported under a wrong clock do not absorb later runs', () =>
  onStage(async ({ a, pass, story, world }) => {
    const schedule = () => a.schedule('job', minute, () => {}, { catchUp: 0 });
    let job = schedule();
    await pass(1);
    for (const shiftMs of [100 * minute, -100 * minute]) {
      await job.stop();
      world.wallAtZero += shiftMs;
      job = schedule();
      await world.advance(12_000);
    }
    await pass(3);
    await job.stop();
    await pass(4);
    schedule();
    await pass(5);
    expect(story()).toEqual([
      '1 succeeded #1',
      '2 succeeded #1',
      '3 succeeded #1',
      '4-4 unavailable',
      '5 succeeded #1',
    ]);
  }));

test('a series of skips never ends before it starts, even if the interval has changed', () =>
  onStage(async ({ a, pass, world, writes }) => {
    const first = a.schedule('job', minute, () => {});
    await pass(1);
    await first.stop();
    await pass(10);
    const second = a.schedule('job', minute, () => {}, { catchUp: 0 });
    await world.advance(12_000);
    await second.stop();
    const third = a.schedule('job', 10 * minute, () => {}, { catchUp: 0 });
    await world.run(third.run(), 1_000);
    const [, skips] = recentRuns(lastOf(writes).run).occurrences;
    expect(skips.outcome).toBe('skipped');
    expect(+skips.firstDue).toBeLessThanOrEqual(+skips.due);
  }));

test('an attempt that is undone leaves the list as it was', () =>
  onStage(async ({ a, nextWrite, pass, story, writes }) => {
    const job = a.schedule('job', minute, () => {});
    await pass(2);
    void nextWrite().then(() => job.stop());
    await pass(3);
    expect([story(), writes.length]).toEqual([['1 succeeded #1', '2 succeeded #1'], 6]);
  }));

test('a record with the longest name has room for a full list and long errors', async () => {
  const { run, size } = await largestRecord('n'.repeat(1_010), 'a "long" line\n'.repeat(99));
  expect(recentRuns(run).occurrences.length).toBe(10);
  expect(size).toBeLessThanOrEqual(smallBytesMax);
});

test('the list never makes a record too large for a full voter', async () => {
  // JSON needs six characters for each of these control characters.
  const { size } = await largestRecord('n'.repeat(650), '\x01'.repeat(200));
  expect(size).toBeLessThanOrEqual(smallBytesMax);
});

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
