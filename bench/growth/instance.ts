/** A process that measures the rows of the `growth` suite on one version of the package. */

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { serveOrders } from '../../test/support/parent.ts';
import { endedChildrenSeconds } from '../proc.ts';
import { rows } from './rows.ts';

export interface Orders {
  /** Returns the CPU time of the row's work in milliseconds. Rejects if the work did not happen. */
  measure(row: string, size: number, directory: string): Promise<number>;
}

/** The directory of a built package. */
const root: string = JSON.parse(process.argv[2] ?? '');
const load = createRequire(join(root, 'package.json'));

serveOrders((_order, args) => measure(...(args as Parameters<Orders['measure']>)));

async function measure(name: string, size: number, directory: string): Promise<number> {
  const row = rows[name] ?? assert.fail(`There is no row ${name}`);
  await using cleanup = new AsyncDisposableStack();
  const names = Array.from({ length: size }, (_, at) => `name:${at}`);
  const work = await row.prepare({ cleanup, directory, load, names, root, size });
  globalThis.gc?.();
  const beforeMs = await cpuMsOnceIdle();
  assert(await work(), `The work did not happen at size ${size}`);
  return (await cpuMsOnceIdle()) - beforeMs;
}

/** Messages and disk writes that follow a resolved call within 20 ms count as its work. */
async function cpuMsOnceIdle(): Promise<number> {
  for (;;) {
    const beforeMs = cpuMs();
    await sleep(20);
    const usesDisk = process.getActiveResourcesInfo().some((name) => /FSReq|CloseReq/.test(name));
    if (cpuMs() - beforeMs < 2 && !usesDisk) return cpuMs();
  }
}

function cpuMs(): number {
  const { system, user } = process.cpuUsage();
  return (system + user) / 1_000 + 1_000 * endedChildrenSeconds();
}
