/** A process that runs one peer from the built package. The test injects a fault into it. */

import { createRequire } from 'node:module';
import type * as lockmesh from '../../../src/peer/index.ts';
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
  block(ms: number): void;
  close(): Promise<void>;
}

const { options, library, clockAheadMs }: PeerSetup = JSON.parse(process.argv[2] ?? '');
const realNow = Date.now;
Date.now = () => realNow() + clockAheadMs;
const { createPeer }: typeof lockmesh = createRequire(import.meta.url)(library);

const peer = await createPeer(options);
takeOrders({
  started: () => {},
  ready: () => peer.ready(),
  acquire: async () => void (await peer.acquire(peer.id)),
  block: (ms) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
  close: () => peer.close(),
} satisfies Orders);
