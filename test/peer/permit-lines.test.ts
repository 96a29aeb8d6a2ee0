/**
 * Many calls of one peer for a permit: few of them ask the voters at a time.
 */

import { expect, test } from 'vitest';
import type { AcquireAnyOptions } from '../../src/peer/api/lock.ts';
import { PermitLines } from '../../src/peer/locks/permit-lines.ts';
import { meshOfThree } from '../harness/world.ts';

/** A line whose calls are answered by hand, by a clock that is set by hand. */
class Setting {
  readonly asked: (AcquireAnyOptions | undefined)[] = [];
  readonly answers: (() => void)[] = [];
  readonly timers = new Set<{ readonly at: number; readonly ring: () => void }>();
  now = 0;
  readonly lines = new PermitLines({
    monotonic: () => this.now,
    setTimer: (ms, ring) => {
      const timer = { at: this.now + ms, ring };
      this.timers.add(timer);
      return { cancel: () => this.timers.delete(timer) };
    },
  });

  call(options?: AcquireAnyOptions): Promise<number> {
    const ask = (own?: AcquireAnyOptions): Promise<number> => {
      const number = this.asked.push(own);
      return new Promise((resolve) => this.answers.push(() => resolve(number)));
    };
    return this.lines.wait('uploads', options, ask);
  }

  async answer(): Promise<void> {
    this.answers.shift()?.();
    await new Promise(setImmediate);
  }

  pass(ms: number): void {
    this.now += ms;
    for (const timer of [...this.timers]) {
      if (timer.at <= this.now && this.timers.delete(timer)) timer.ring();
    }
  }
}

test('four calls ask at a time, the others in the order called', async () => {
  const setting = new Setting();
  const calls = Array.from({ length: 6 }, () => setting.call());
  expect(setting.asked).toHaveLength(4);
  await setting.answer();
  expect(setting.asked).toHaveLength(5);
  while (setting.answers.length > 0) await setting.answer();
  expect(await Promise.all(calls)).toEqual([1, 2, 3, 4, 5, 6]);
});

test('the wait in line counts for the timeout', async () => {
  const setting = new Setting();
  for (let call = 0; call < 4; call += 1) void setting.call();
  void setting.call({ timeout: 1_000 });
  const late = setting.call({ timeout: 500 });
  setting.pass(400);
  await setting.answer();
  expect(setting.asked[4]).toEqual({ timeout: 600 });
  setting.pass(100);
  await expect(late).rejects.toMatchObject({ code: 'ERR_LOCK_TIMEOUT', ahead: 4, timeout: 500 });
  expect(setting.timers.size).toBe(0);
});

test('a call leaves the line when its signal aborts', async () => {
  const setting = new Setting();
  for (let call = 0; call < 4; call += 1) void setting.call();
  const controller = new AbortController();
  const aborted = setting.call({ signal: controller.signal });
  const next = setting.call();
  controller.abort(new Error('enough'));
  await expect(aborted).rejects.toThrow('enough');
  while (setting.answers.length > 0) await setting.answer();
  expect(await next).toBe(5);
});

test('a call that does not wait does not stand in line', () => {
  const setting = new Setting();
  for (let call = 0; call < 4; call += 1) void setting.call();
  void setting.call({ timeout: 0 });
  expect(setting.asked).toHaveLength(5);
});

test('300 calls on three peers all get one of 32 permits', async () => {
  const { world, peers } = await meshOfThree();
  let done = 0;
  for (let call = 0; call < 300; call += 1) {
    const permit = peers[call % 3]?.semaphore('uploads', 32).acquire({ timeout: 10_000 });
    void permit?.then(async (lock) => {
      await lock.release();
      done += 1;
    });
  }
  await world.advance(5_000);
  expect(done).toBe(300);
});
