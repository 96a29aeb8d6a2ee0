/** One soak test process. An uncaught error terminates the process, which fails the run. */

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { getHeapCodeStatistics, writeHeapSnapshot } from 'node:v8';
import { createPeer, type PeerOptions } from 'lockmesh';
import { registerMetrics } from 'lockmesh/metrics';
import { Registry } from 'prom-client';
import { report, takeOrders } from '../../../support/parent.ts';
import { Callers } from './callers.ts';
import type { Sample } from './flatness.ts';

/** The argument of the process. */
export interface Setup {
  readonly options: PeerOptions & { readonly discover: string };
  readonly namesPerSecond: number;
  /** Where the order `snapshot` writes a heap snapshot. */
  readonly snapshotFile: string;
}

export type Orders = typeof orders;

const { options, namesPerSecond, snapshotFile }: Setup = JSON.parse(process.argv[2] ?? '');
const registry = new Registry();
const peer = await createPeer(options);
registerMetrics(peer, registry);
peer.on('close', (error) => assert.ifError(error));
const callers = new Callers(peer, report);

const orders = {
  async work(): Promise<string> {
    await peer.ready();
    callers.work(namesPerSecond);
    return peer.id;
  },

  view(): { voters: string[]; isCalm: boolean; foundedAt: number | null } {
    const { change, discovery, voters } = peer.status();
    return {
      voters: voters.map(({ id }) => id),
      isCalm: change === null && voters.every(({ state }) => state === 'voting'),
      foundedAt: discovery?.foundedAt ?? null,
    };
  },

  async sample(): Promise<Sample> {
    const series = (await registry.metrics()).match(/^lockmesh_/gm)?.length ?? 0;
    assert(globalThis.gc, 'The process needs --expose-gc');
    globalThis.gc();
    globalThis.gc(); // frees the buffers that the first collection found
    const { external, heapUsed } = process.memoryUsage();
    // V8 compiles and discards megabytes of code as it likes, which would hide a leak.
    const code = getHeapCodeStatistics();
    const codeBytes = code.code_and_metadata_size + code.bytecode_and_metadata_size;
    return {
      'heap without code, KiB': Math.round((heapUsed - codeBytes) / 1_024),
      'buffers, KiB': Math.round(external / 1_024),
      handles: process.getActiveResourcesInfo().length,
      descriptors: readdirSync('/dev/fd').length,
      series,
      'files in the directory': readdirSync(options.discover).length,
    };
  },

  /** A snapshot blocks the process for seconds, so it comes after the work. */
  snapshot(): string {
    return writeHeapSnapshot(snapshotFile);
  },

  rest(): void {
    callers.stop();
  },

  async close(): Promise<void> {
    callers.stop();
    await peer.close({ drain: 10_000 });
  },
};

takeOrders(orders);
