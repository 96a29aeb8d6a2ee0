/** The locking approaches: small models of two conventional baselines, and lockmesh itself. */

import { NoQuorumError } from '../../src/peer/index.ts';
import type { SimProcess } from '../../src/sim/index.ts';
import type { Client, Words } from './client.ts';

/** The lockmesh lease, which is also the TTL of a key on the queue server. */
export const leaseMs = 500;

/** A lock, as its holder sees it. */
export interface Held {
  readonly token: number;
  isHeld(): boolean;
  release(): Promise<void>;
}

export interface Way {
  /** Starts the server with no stored data. Returns its command handler. */
  serve?(process: SimProcess): (command: Words) => Words;
  /** Tries once to acquire a lock. If this returns `null`, the worker waits and retries. */
  attempt(name: string, process: SimProcess, client: Client): Promise<Held | null>;
}

/**
 * Fischer's algorithm, with one variable per lock: if the variable is free, write your name, wait
 * about ten round trips, and read it again. A write that takes longer than that can let in a second
 * holder. Nothing expires, so a crashed holder blocks the lock. The token is a counter stored in
 * the variable.
 */
const sharedMemory: Way = {
  serve() {
    const memory = new Map<string, Words>();
    return ([command, name = '', ...value]) => {
      if (command === 'WRITE') memory.set(name, value);
      return memory.get(name) ?? ['free', '0'];
    };
  },
  async attempt(name, { id, random, sleep }, client) {
    const seen = await client.ask('READ', name);
    if (seen?.[0] !== 'free') return null;
    const owner = `${id}/${random()}`;
    const token = Number(seen[1]) + 1;
    if ((await client.ask('WRITE', name, owner, `${token}`)) === null) return null;
    await sleep(8);
    if ((await client.ask('READ', name))?.[0] !== owner) return null;
    const release = () => client.insist('WRITE', name, 'free', `${token}`);
    return { token, isHeld: () => true, release };
  },
};

/**
 * A server such as Redis. The client runs `SET name owner NX PX ttl`, does its work, and then runs
 * `DEL name`. A careful holder deletes only its own key, and stops when the TTL has passed. Keys
 * expire according to the server's wall clock. The server has no persistence or replication. The
 * token comes from an `INCR` in the same script as the `SET`.
 */
const queueServer = (isCareful: boolean): Way => ({
  serve({ wall }) {
    const keys = new Map<string, { owner: string; expiresAt: number; count: number }>();
    return ([command, name = '', owner = '']) => {
      const key = keys.get(name) ?? { owner: '', expiresAt: 0, count: 0 };
      if (command === 'DEL' && (!isCareful || key.owner === owner)) key.expiresAt = 0;
      if (command === 'DEL' || wall() < key.expiresAt) return [];
      keys.set(name, { owner, expiresAt: wall() + leaseMs, count: key.count + 1 });
      return [`${key.count + 1}`];
    };
  },
  async attempt(name, { id, now, random }, client) {
    const owner = `${id}/${random()}`;
    const deadline = isCareful ? now() + leaseMs : Infinity;
    const [token] = (await client.ask('SET', name, owner)) ?? [];
    if (token === undefined) return null;
    const release = () => client.insist('DEL', name, owner);
    if (now() < deadline) return { token: Number(token), isHeld: () => now() < deadline, release };
    await release();
    return null;
  },
});

/** The three workers' peers are the voters, so no server is needed. */
const lockmesh: Way = {
  async attempt(name, { peer }) {
    try {
      const lock = await peer.acquire(name);
      return { token: lock.token, isHeld: () => lock.held, release: () => lock.release() };
    } catch (error) {
      if (error instanceof NoQuorumError) return null;
      throw error;
    }
  },
};

export const ways: Readonly<Record<string, Way>> = {
  'shared memory': sharedMemory,
  'queue server': queueServer(false),
  'queue server, with care': queueServer(true),
  lockmesh,
};
