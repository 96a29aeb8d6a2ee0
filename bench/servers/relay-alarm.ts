/**
 * The alarm thread of the relay: sleeps until each time that it receives, and then answers.
 */

import { parentPort } from 'node:worker_threads';
import { clockMs } from '../clock.ts';

const neverNotified = new Int32Array(new SharedArrayBuffer(4));

parentPort?.on('message', (dueMs: number) => {
  Atomics.wait(neverNotified, 0, 0, dueMs - clockMs());
  parentPort?.postMessage(null);
});
