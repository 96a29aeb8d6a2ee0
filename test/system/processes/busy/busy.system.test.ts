/**
 * Restarts a busy service in single-host mode. Password hashes saturate its thread pool, and its
 * event loop is blocked a third of the time. It must neither miss nor repeat a run.
 *
 * The service uses `withLock`, a worker, `runOnce`, and 30 synchronous jobs that are due every 6 s.
 * One instance restarts during its runs and over a due time. Then two instances go through a
 * rolling update, and both are killed between runs. The instances run as production, so the locks
 * that a killed one had in use wait for a lease, while the jobs must keep running (rule 13.25).
 */

import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { test } from 'vitest';
import { Child } from '../../../support/child.ts';
import { removeAtExit } from '../../../support/remove-at-exit.ts';
import { until } from '../../../support/until.ts';
import { chooseLibrary } from '../settings.ts';
import type { Orders, Setup } from './instance.ts';
import { checkEvents, type Event, intervalMs } from './verdict.ts';

const program = new URL('./instance.ts', import.meta.url);

/** Time after a due time by which all of its runs have finished. */
const quietMs = intervalMs - 1_500;

test('a busy service neither misses nor repeats a run through restarts', async () => {
  // In /tmp, because the path of a socket must be short.
  const directory = removeAtExit(mkdtempSync('/tmp/lockmesh-'));
  const service = new Service({
    library: pathToFileURL(await chooseLibrary()).href,
    discover: join(directory, 'locks'),
    logFile: join(directory, 'log'),
  });
  try {
    console.log(await Promise.race([play(service), service.failure]));
  } finally {
    await Promise.all(service.instances.map((instance) => instance.kill()));
  }
});

async function play(service: Service): Promise<string> {
  await service.start();
  const first = await afterDueTime(0);
  await sleep(1_000);

  // The only instance restarts in the middle of its runs, and then over a due time.
  await afterDueTime(250);
  await service.stopOldest('close');
  await service.start();
  await afterDueTime(quietMs);
  await service.stopOldest('close');
  await sleep(intervalMs - quietMs);
  await service.start();

  // Two instances are replaced in the middle of their runs.
  await service.start();
  for (let replaced = 0; replaced < 2; replaced++) {
    await service.start();
    await afterDueTime(250);
    await service.stopOldest('close');
  }

  // Both crash, one at a time. They are between runs, because a crash may repeat a running job.
  for (let crashed = 0; crashed < 2; crashed++) {
    await service.requireProgress();
    await afterDueTime(quietMs);
    await service.stopOldest('kill');
  }
  await service.start();
  const last = await afterDueTime(quietMs);
  await service.stopOldest('close');
  return checkEvents(service.events(), first, last);
}

/** Waits until it is next `ms` after a due time. @returns that due time */
async function afterDueTime(ms: number): Promise<number> {
  const due = Math.ceil((Date.now() - ms) / intervalMs) * intervalMs;
  await sleep(due + ms - Date.now());
  return due;
}

class Service {
  readonly instances: Child<Orders>[] = [];
  #fail: (error: Error) => void = () => {};
  /** Rejects if an instance hangs or exits unexpectedly. */
  readonly failure = new Promise<never>((_resolve, reject) => {
    this.#fail = reject;
  });
  readonly #setup: Setup;
  #lastId = 0;

  constructor(setup: Setup) {
    this.#setup = setup;
    writeFileSync(setup.logFile, '');
  }

  async start(): Promise<void> {
    const instance = new Child<Orders>(program, {
      name: String(++this.#lastId),
      setup: this.#setup,
      patienceMs: 60_000,
      fail: this.#fail,
    });
    this.instances.push(instance);
    await instance.dispatch('ready');
    await this.requireProgress();
  }

  async stopOldest(how: 'close' | 'kill'): Promise<void> {
    await this.instances[0]?.[how]();
    this.instances.shift();
  }

  /** Requires that payments and the worker continue, and that `runOnce` shares one result. */
  async requireProgress(): Promise<void> {
    const { length } = this.events();
    const callers = [...this.instances, ...this.instances];
    const results = await Promise.all(
      callers.map((it) => it.dispatch('refresh', `token:${length}`)),
    );
    assert.equal(new Set(results).size, 1, 'runOnce ran its work more than once');
    for (const name of ['invoice', 'outbox']) {
      await until(`the holder of ${name} writes`, () => {
        return this.events()
          .slice(length)
          .some((it) => it.type === 'write' && it.name === name);
      });
    }
  }

  events(): Event[] {
    const lines = readFileSync(this.#setup.logFile, 'utf8').split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line));
  }
}
