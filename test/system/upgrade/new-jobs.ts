/**
 * Peers of the last release and of this version schedule the same new jobs at the same moment, as
 * when a notification announces new customers. Both record each job's expected first run (rule
 * 15.34).
 */

import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import * as current from '../../../src/peer/index.ts';
import { type BuiltRelease, folderUntilExit } from '../../support/released.ts';

const jobs = 40;

/** Due twelve hours from now, so that only the manual runs start. */
const cron = `0 ${(new Date().getUTCHours() + 12) % 24} * * *`;

export async function requireNewJobs({ entry }: BuiltRelease): Promise<void> {
  const released: typeof current = await import(pathToFileURL(entry).href);
  for (const libraries of [
    [current, released],
    [released, current, current],
    [current, current, released],
  ]) {
    const discover = folderUntilExit();
    const peers: current.Peer[] = [];
    const warnings: string[] = [];
    try {
      for (const library of libraries) {
        const peer = await library.createPeer({ discover, logger: false });
        peers.push(peer);
        peer.on('warning', ({ message, type }) => warnings.push(`${type}: ${message}`));
      }
      for (const caller of peers) await scheduleAndRun(peers, caller);
      assert.deepEqual(warnings, []);
    } finally {
      await Promise.all(peers.map((peer) => peer.close()));
    }
  }
}

/** Schedules each job on all peers, and runs it at once on `caller`. */
async function scheduleAndRun(peers: readonly current.Peer[], caller: current.Peer): Promise<void> {
  const order = [caller, ...peers.filter((peer) => peer !== caller)];
  let runs = 0;
  const work = (): void => {
    runs += 1;
  };
  for (let index = 0; index < jobs; index++) {
    const name = `${caller.id}-${index}`;
    const [own] = order.map((peer) => peer.schedule(name, cron, work, { retries: 1 }));
    await own?.run();
  }
  assert.equal(runs, jobs);
}
