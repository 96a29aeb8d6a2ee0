/**
 * Runs the recipe in docs/jobs.md for a client with `start()` and `stop()`. The recipe runs in its
 * own process with a mock client, and a peer in the test's process is the lock's next holder.
 */

import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { textOf } from '../../support/sources.ts';
import { until } from '../../support/until.ts';
import { snippetsOf } from '../../tidy/snippets.ts';
import { Recipes } from './recipes.ts';

const snippets = snippetsOf('docs/jobs.md', textOf('docs/jobs.md'));
const recipe = snippets.find(({ code }) => code.includes('createClient'))?.code;

interface Case {
  readonly claim: string;
  /** The code of the mock's `start()`. It runs once the next holder has requested the lock. */
  readonly start: string;
  readonly stopRejects?: true;
  /** Whether the next holder steals the lock while `start()` is pending. */
  readonly steal?: true;
  readonly events: string;
}

const close = 'void peer.close({ drain: 10_000 });';
const closeLater = `setTimeout(() => { note('close'); ${close} }, 100);`;
const fail = "throw new Error('start failed');";

const cases: readonly Case[] = [
  {
    claim: 'keeps the lock until the signal aborts and the client has stopped',
    start: closeLater,
    events: 'start, started, close, stop, stopped, next holder',
  },
  {
    claim: 'stops the client if the peer closes during start()',
    start: `${close} await sleep(100);`,
    events: 'start, started, stop, stopped, next holder',
  },
  {
    claim: 'stops the client if the lock is lost during start()',
    start: '',
    steal: true,
    events: 'start, next holder, started, stop, stopped',
  },
  {
    claim: 'gives up the lock if the client dies',
    start: 'setTimeout(this.die, 100);',
    events: 'start, started, died, stop, stopped, next holder',
  },
  {
    claim: 'gives up the lock if the client dies during start()',
    start: 'this.die(); await sleep(100);',
    events: 'start, died, started, stop, stopped, next holder',
  },
  {
    claim: 'stops the client if start() rejects',
    start: fail,
    events: 'start, stop, stopped, next holder',
  },
  {
    claim: 'exits before the next holder starts if stop() rejects',
    start: closeLater,
    stopRejects: true,
    events: 'start, started, close, stop, stop failed, exit 1, next holder',
  },
  {
    claim: 'exits if both start() and stop() reject',
    start: fail,
    stopRejects: true,
    events: 'start, stop, stop failed, exit 1, next holder',
  },
  {
    claim: 'exits if stop() rejects after the lock is lost',
    start: '',
    steal: true,
    stopRejects: true,
    events: 'start, next holder, started, stop, stop failed, exit 1',
  },
];

const options = { allowSteal: true, discoveryDelay: 0, lease: 4_000, logger: false } as const;

function programOf({ start, stopRejects }: Case, discover: string): string {
  return `
    import { appendFileSync } from 'node:fs';
    import { setTimeout as sleep } from 'node:timers/promises';
    import { createPeer } from 'lockmesh';
    const note = (event) => appendFileSync('events', event + '\\n');
    console.error = (error) => note(error.message);
    process.on('unhandledRejection', () => note('unhandled rejection'));
    process.on('exit', (code) => code === 0 || note('exit ' + code));
    const resumed = new Promise((resolve) => process.once('SIGUSR2', resolve));
    const createClient = () => ({
      on(_event, listener) {
        this.die = () => {
          note('died');
          listener(new Error('connection lost'));
        };
      },
      async start() {
        note('start');
        await resumed;
        ${start}
        note('started');
      },
      async stop() {
        note('stop');
        await sleep(100);
        ${stopRejects ? "throw new Error('stop failed');" : "note('stopped');"}
      },
    });
    const peer = await createPeer(${JSON.stringify({ ...options, discover })});
    ${recipe}`;
}

const rows = cases.map((row) => [row.claim, row] as const);

test.concurrent.for(rows)('the worker %s', async ([, row], { expect }) => {
  await Recipes.use([], async (recipes) => {
    const events = (): string[] => recipes.read('events').match(/.+/g) ?? [];
    const discover = join(recipes.folder, 'locks');
    await using peer = await createPeer({ ...options, discover });
    await peer.ready();
    recipes.write('events', '');
    recipes.write('worker.mjs', programOf(row, discover));
    const worker = recipes.start(['worker.mjs']);
    await until('the client is starting', () => events().includes('start'));

    const next = peer.acquire('consumer', { steal: row.steal }).then((lock) => {
      appendFileSync(join(recipes.folder, 'events'), 'next holder\n');
      return lock;
    });
    if (row.steal) await next;
    worker.kill('SIGUSR2');
    await using _lock = await next;
    await until('the client has stopped', () => {
      return events().includes('stopped') || worker.exitCode !== null;
    });
    expect(events().join(', ')).toBe(row.events);
  });
});
