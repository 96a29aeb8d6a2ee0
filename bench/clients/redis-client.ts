/**
 * A lock in one Redis: `SET key id NX PX`, and a script that deletes the key if it is still ours.
 * A client that finds the key taken tries again after a pause.
 */

import { type Held, type LockClient, leaseMs } from './lock-client.ts';
import { load } from './packages.ts';
import { Polling } from './polling.ts';

/** What is used of ioredis. */
export interface Redis {
  set(key: string, value: string, px: 'PX', ms: number, nx: 'NX'): Promise<'OK' | null>;
  connect(): Promise<void>;
  disconnect(): void;
}

interface RedisWithScript extends Redis {
  deleteIfOurs(key: string, value: string): Promise<number>;
}

interface RedisOptions {
  readonly enableAutoPipelining: boolean;
  readonly host: string;
  readonly lazyConnect: boolean;
  readonly port: number;
  readonly scripts?: Readonly<Record<string, { readonly lua: string; readonly numberOfKeys: 1 }>>;
}

interface IoRedis {
  readonly Redis: new (options: RedisOptions) => RedisWithScript;
}

const deleteIfOurs = {
  lua: `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end
    return 0`,
  numberOfKeys: 1,
} as const;

/** With `pipelines`, the commands of one turn share a write. That is not the client's default. */
export async function dialRedis(port: number, pipelines = false): Promise<RedisWithScript> {
  const { Redis } = await load<IoRedis>('ioredis');
  const redis = new Redis({
    enableAutoPipelining: pipelines,
    host: '127.0.0.1',
    lazyConnect: true,
    port,
    scripts: { deleteIfOurs },
  });
  await redis.connect();
  return redis;
}

export async function connectRedis(port: number, pipelines: boolean): Promise<LockClient> {
  const redis = await dialRedis(port, pipelines);
  const polling = new Polling({ delayMs: 1, jitterMs: 0 });
  let count = 0;
  const attempt = async (key: string, value: string): Promise<Held | null> => {
    if ((await redis.set(key, value, 'PX', leaseMs, 'NX')) === null) return null;
    return {
      release: async () => {
        await redis.deleteIfOurs(key, value);
      },
    };
  };
  return {
    acquire: (key) => {
      count += 1;
      const value = `${process.pid}:${count}`;
      return polling.until(() => attempt(key, value));
    },
    giveUp: () => polling.giveUp(),
    close: async () => redis.disconnect(),
  };
}
