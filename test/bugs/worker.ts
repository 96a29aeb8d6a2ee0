/**
 * The inside of a `Thread`.
 */

import { register } from 'node:module';
import { parentPort, workerData } from 'node:worker_threads';

register('./hooks.js', import.meta.url, { data: workerData });

parentPort?.on('message', async ({ url, name, args }) => {
  const module = await import(url);
  parentPort?.postMessage(await module[name](...args));
});
