/** A process that runs one peer from the built package. The test injects a fault into it. */

import { createRequire } from 'node:module';
import type * as lockmesh from '../../../src/peer/index.ts';
import { compatible } from '../compatible-per.ts';
import { takeOrders } from '../parent.ts';

export interface PeerSetup {
  readonly options: lockmesh.PeerOptions;
  /** The entry of the package. */
  readonly library: string;
  readonly clockAheadMs: number;
}

export interface Orders {
  started(): void;
  ready(): Promise<void>;
  acquire(): Promise<void>;
  /** @returns whether the peer got the lock within `timeout`. It keeps the lock. */
  take(name: string, timeout: number): Promise<boolean>;
  holds(name: string): boolean;
  /** Calls a job for a scheduled time. @returns whether it ran here */
  fire(due: number): Promise<boolean>;
  warnings(): string[];
  block(ms: number): void;
  close(): Promise<void>;
}

const { options, library, clockAheadMs }: PeerSetup = JSON.parse(process.argv[2] ?? '');
const realNow = Date.now;
Date.now = () => realNow() + clockAheadMs;
const { createPeer }: typeof lockmesh = createRequire(import.meta.url)(library);

const peer = await createPeer(options);
const locks = new Map<string, lockmesh.Lock>();
const warnings: string[] = [];
peer.on('warning', ({ type, message }) => warnings.push(`${type}: ${message}`));

async function take(name: string, timeout: number): Promise<boolean> {
  try {
    locks.set(name, await peer.acquire(name, { timeout }));
    return true;
  } catch (error) {
    if (/^ERR_(LOCK_TIMEOUT|NO_QUORUM)$/.test(Object(error).code)) return false;
    throw error;
  }
}

async function fire(due: number): Promise<boolean> {
  const job = peer.singleton('job', () => true, compatible(peer, { per: 'id', remember: 10_000 }));
  return (await job(due)) === true;
}

takeOrders({
  started: () => {},
  ready: () => peer.ready(),
  acquire: async () => void (await peer.acquire(peer.id)),
  take,
  holds: (name) => locks.get(name)?.held === true,
  fire,
  warnings: () => warnings,
  block: (ms) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
  close: () => peer.close(),
} satisfies Orders);
