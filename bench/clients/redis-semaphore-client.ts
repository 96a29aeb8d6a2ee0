/**
 * The `Semaphore` of the package redis-semaphore, on one Redis. It has its defaults, except that no
 * call times out.
 */

import type { Held, LockClient } from './lock-client.ts';
import { load } from './packages.ts';
import { dialRedis, type Redis } from './redis-client.ts';

/** What is used of redis-semaphore. One object stands for one permit. */
interface RedisSemaphore {
  readonly Semaphore: new (
    ...args: [redis: Redis, key: string, limit: number, options: { acquireTimeout: number }]
  ) => Held & { acquire(): Promise<void> };
}

const acquireTimeout = 3_600_000;

export async function connectRedisSemaphore(port: number, pipelines: boolean): Promise<LockClient> {
  const { Semaphore } = await load<RedisSemaphore>('redis-semaphore');
  const redis = await dialRedis(port, pipelines);
  const acquirePermit = async (key: string, permits: number): Promise<Held> => {
    const permit = new Semaphore(redis, key, permits, { acquireTimeout });
    await permit.acquire();
    return permit;
  };
  return {
    acquire: (key) => acquirePermit(key, 1),
    acquirePermit,
    close: async () => redis.disconnect(),
  };
}
