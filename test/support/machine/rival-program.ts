/** A process in single-host mode that continuously reports its mesh and its locks. */

import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type * as Lockmesh from '../../../src/peer/index.ts';
import { report, takeOrders } from '../parent.ts';
import { imitate } from './as-macos.ts';

/** One grant. Its times are by the wall clock, as `lock.deadline` is. */
export interface Hold {
  readonly name: string;
  readonly token: number;
  readonly grantedAt: number;
  /** When the lock was last seen held, and its deadline then. */
  heldAt: number;
  deadline: number;
  lostAt: number | null;
}

export interface Sight {
  readonly id: string;
  readonly foundedAt: number | null;
  /** The voters that vote, or none during a change. */
  readonly voters: readonly string[];
  readonly holds: readonly Hold[];
}

export interface RivalOrders {
  /** Answers once the library is loaded. */
  ping(): void;
  join(): Promise<void>;
  hold(name: string): Promise<void>;
  /** Waits for the lock, and holds it for a moment. */
  visit(name: string): Promise<void>;
  /** Blocks the event loop. @returns the names of the locks that are still held then */
  block(ms: number): string[];
}

const lookMs = 20;
const { library, system, ...options } = JSON.parse(process.argv[2] ?? '');
if (system) imitate(system);
const { createPeer }: typeof Lockmesh = await import(pathToFileURL(library).href);
const holds = new Map<Lockmesh.Lock, Hold>();
let peer: Lockmesh.Peer;

function look(): void {
  for (const [lock, hold] of holds) {
    const heldAt = Date.now();
    // JSON has no Infinity.
    const deadline = Math.min(lock.deadline, Number.MAX_VALUE);
    if (lock.held) Object.assign(hold, { heldAt, deadline });
  }
  const { change, discovery, id, voters } = peer.status();
  report({
    id,
    foundedAt: discovery?.foundedAt ?? null,
    voters: voters.flatMap(({ id, state }) => (state === 'voting' && change === null ? id : [])),
    holds: [...holds.values()],
  } satisfies Sight);
}

async function take(name: string): Promise<Lockmesh.Lock> {
  const lock = await peer.acquire(name);
  const at = Date.now();
  const hold: Hold = {
    name,
    token: lock.token,
    grantedAt: at,
    heldAt: 0,
    deadline: 0,
    lostAt: null,
  };
  holds.set(lock, hold);
  lock.signal.addEventListener('abort', () => {
    hold.lostAt = Date.now();
  });
  look();
  return lock;
}

takeOrders({
  ping() {},
  async join() {
    peer = await createPeer({ ...options, logger: false });
    setInterval(look, lookMs);
  },
  hold: async (name) => void (await take(name)),
  async visit(name) {
    await using _lock = await take(name);
    await sleep(lookMs);
    look();
  },
  block(ms) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
    return [...holds.keys()].filter((lock) => lock.held).map((lock) => lock.name);
  },
} satisfies RivalOrders);
