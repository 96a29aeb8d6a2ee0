/** A process with one peer of the built package. The test gives it a fault. */

import { createRequire } from 'node:module';
import type * as lockmesh from '../../src/peer/index.ts';

export interface Patient {
  readonly options: lockmesh.PeerOptions;
  /** The entry of the package. */
  readonly library: string;
  readonly clockAheadMs: number;
}

/** The process answers each order with one message. */
export type Order =
  | { readonly type: 'acquire' }
  | { readonly type: 'block'; readonly ms: number }
  | { readonly type: 'close' }
  | { readonly type: 'ready' };

const { options, library, clockAheadMs }: Patient = JSON.parse(process.argv[2] ?? '');
const realNow = Date.now;
Date.now = () => realNow() + clockAheadMs;
const { createPeer }: typeof lockmesh = createRequire(import.meta.url)(library);

process.on('disconnect', () => process.exit());
const peer = await createPeer(options);
process.on('message', async (order: Order) => {
  if (order.type === 'acquire') await peer.acquire(peer.id);
  if (order.type === 'block')
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, order.ms);
  if (order.type === 'close') await peer.close();
  if (order.type === 'ready') await peer.ready();
  process.send?.('done');
});
process.send?.('started');
