/** A process with many schedules, which measures its own CPU time and event-loop turns. */

import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { takeOrders } from '../../test/support/parent.ts';

export interface Setup {
  /** The URL of a module that exports `createPeer`. */
  readonly library: string;
  readonly directory: string;
  readonly offsetMs: number;
}

export interface Orders {
  ready(): Promise<void>;
  schedule(count: number, when: string): void;
  shiftClock(offsetMs: number): void;
  begin(): Promise<void>;
  progress(): Promise<{ runs: number; isIdle: boolean }>;
  /**
   * `cpuMs` includes the thread pool, but not kernel threads. `turnMs` includes a sampling interval
   * of up to 20 ms. `ran` has the job number of each run since the last call.
   */
  end(): { cpuMs: number; turnMs: number; ran: number[]; warnings: string[] };
  close(): Promise<void>;
}

const setup: Setup = JSON.parse(process.argv[2] ?? '');
let { offsetMs } = setup;

// lockmesh captures `Date.now` when it loads.
const realNow = Date.now;
Date.now = () => realNow() + offsetMs;
const { createPeer }: typeof import('lockmesh') = await import(setup.library);

// With the default lease, long turns could cost the peer its locks.
const peer = await createPeer({ discover: setup.directory, lease: 60_000, logger: false });
const ran: number[] = [];
const warnings: string[] = [];
const turns = monitorEventLoopDelay({ resolution: 20 });
let cpuBefore = process.cpuUsage();
peer.on('warning', ({ message }) => warnings.push(message));
turns.enable();

takeOrders({
  ready: () => peer.ready(),
  schedule(count, when) {
    for (let job = 0; job < count; job++)
      peer.schedule(`job ${job}`, when, () => void ran.push(job));
  },
  shiftClock(ms) {
    offsetMs = ms;
  },
  async begin() {
    turns.reset();
    // After a reset, the histogram misses any delay before its first sample.
    while (turns.count === 0) await sleep(20);
    cpuBefore = process.cpuUsage();
  },
  async progress() {
    const before = performance.eventLoopUtilization();
    await sleep(500);
    const { utilization } = performance.eventLoopUtilization(before);
    const usesDisk = process.getActiveResourcesInfo().some((name) => /FSReq|CloseReq/.test(name));
    return { runs: ran.length, isIdle: utilization < 0.05 && !usesDisk };
  },
  end() {
    const { system, user } = process.cpuUsage(cpuBefore);
    const cpuMs = (system + user) / 1_000;
    return { cpuMs, turnMs: turns.max / 1e6, ran: ran.splice(0), warnings: warnings.splice(0) };
  },
  close: () => peer.close(),
} satisfies Orders);
