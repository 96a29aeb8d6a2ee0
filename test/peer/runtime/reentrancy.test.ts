/**
 * A callback can see which locks it runs under, and nothing is retained for finished callbacks.
 */

import { setImmediate as turn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { isWithin, locksAround, runHolding } from '../../../src/peer/runtime/reentrancy.ts';
import { gate } from '../../support/waiting.ts';
import { onePeer } from '../../support/world.ts';

const owner = {};

/** A lock that counts how often `held` is read. */
class Lock {
  readonly resources: readonly never[] = [];
  static looks = 0;

  get held(): boolean {
    Lock.looks += 1;
    return true;
  }

  claimOf(): undefined {
    return undefined;
  }
}

/** Returns the number of scopes that `locksAround` visits. */
function scopesAround(): number {
  Lock.looks = 0;
  locksAround(owner);
  return Lock.looks;
}

test('a callback sees the locks of enclosing callbacks, even after an await', async () => {
  const [outer, inner] = [new Lock(), new Lock()];
  const seen = await runHolding(owner, outer, async () => {
    await turn();
    return await runHolding(owner, inner, async () => {
      await turn();
      return [locksAround(owner), isWithin(outer), isWithin(inner)];
    });
  });
  expect(seen).toEqual([[inner, outer], true, true]);
});

test('a callback that throws rejects', async () => {
  const thrower = (): never => {
    throw new Error('at once');
  };
  await expect(runHolding(owner, new Lock(), thrower)).rejects.toThrow('at once');
});

test('a job that the previous job started without awaiting it has no outer scope', async () => {
  const around: number[] = [];
  await new Promise<void>((resolve) => {
    const job = async (): Promise<void> => {
      around.push(scopesAround());
      if (around.length === 100) resolve();
      else setImmediate(() => void runHolding(owner, new Lock(), job));
    };
    void runHolding(owner, new Lock(), job);
  });
  expect(Math.max(...around)).toBe(1);
});

test('overlapping jobs are nested only within the jobs that are still running', async () => {
  const around: number[] = [];
  await new Promise<void>((resolve) => {
    const job = async (): Promise<void> => {
      around.push(scopesAround());
      if (around.length === 100) return resolve();
      setImmediate(() => void runHolding(owner, new Lock(), job));
      for (let turns = 0; turns < 3; turns++) await turn();
    };
    void runHolding(owner, new Lock(), job);
  });
  expect(Math.max(...around)).toBeGreaterThan(1);
  expect(Math.max(...around)).toBeLessThan(6);
});

test('the locks of finished jobs are collected, although each job started the next', async () => {
  setFlagsFromString('--expose-gc');
  const collect: () => void = runInNewContext('gc');
  const { peer } = await onePeer();
  const locks: WeakRef<object>[] = [];
  const { opened, open } = gate();
  await new Promise<void>((resolve) => {
    const job = (): void => {
      void peer.locks.request('job', (lock) => {
        locks.push(new WeakRef(lock));
        if (locks.length < 20) return void setImmediate(job);
        resolve();
        return opened;
      });
    };
    job();
  });
  await turn();
  collect();
  expect(locks.filter((lock) => lock.deref() !== undefined).length).toBeLessThan(3);
  open();
});
