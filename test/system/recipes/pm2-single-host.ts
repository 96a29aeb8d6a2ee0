/** Runs the PM2 recipe in single-host mode, under load. The history checker verifies all grants. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { freePorts } from '../../support/free-ports.ts';
import { Logbook, seconds } from '../processes/discovery/logbook.ts';
import type { Load } from '../processes/discovery/probe.ts';
import { assertWaitedForLease, namesInUse } from '../processes/in-use.ts';
import { pm2, withPm2 } from './pm2.ts';
import type { Recipes } from './recipes.ts';

type Role = 'voter' | 'member';

/** The longest time without a grant that a kill may cost any other instance. */
const gapMsMax = 1_000;

/** At SIGUSR2, an instance waits for the lock that a file names, and notes when it is granted. */
const heir = `
const { readFileSync, writeFileSync } = await import('node:fs');
process.on('SIGUSR2', () => {
  peer.locks.request(readFileSync('heir', 'utf8'), () => writeFileSync('heir', String(Date.now())));
  writeFileSync('heir', 'waits');
});
`;

/** In each step, `count` is the number of instances afterwards. */
interface Steps {
  readonly logbook: Logbook;
  orderly(count: number, ...args: readonly string[]): Promise<void>;
  kill(role: Role, count: number): Promise<void>;
}

export function reloadInFolder(): Promise<void> {
  return withPm2((recipes) => runInFolder(recipes, reload));
}

export function scaleInFolder(): Promise<void> {
  return withPm2((recipes) => runInFolder(recipes, scale));
}

export function keepRunsInFolder(): Promise<void> {
  return withPm2((recipes) => runInFolder(recipes, (steps) => keepRuns(recipes, steps), 'light'));
}

/** Each new process calls a fire that has run. PM2 reloads two processes at a time. */
async function keepRuns(recipes: Recipes, { logbook, orderly }: Steps): Promise<void> {
  const server = recipes.read('probed.mjs');
  const reloadWith = async (count: number, startMs: number): Promise<void> => {
    await orderly(count, 'scale', 'billing', `${count}`);
    await logbook.working();
    recipes.write('probed.mjs', `await sleep(${startMs});\n${server}`);
    await logbook.runStep(`pm2 reload of ${count}, ${startMs} ms to start`, 'nothing', async () => {
      const { pid } = logbook.running()[0] ?? assert.fail('No process runs');
      await recipes.run(pm2, 'reload', 'billing');
      await logbook.settled(count);
      await logbook.working();
      assert(
        logbook.running().every((page) => page.pid !== pid),
        'An old process still runs',
      );
    });
  };
  await reloadWith(2, 8_000);
  await reloadWith(1, 0);
}

async function reload({ logbook, orderly }: Steps): Promise<void> {
  const before = logbook.running();
  await orderly(4, 'reload', 'billing');
  assert(!logbook.running().some((page) => before.includes(page)), 'An old process still runs');
}

async function scale({ orderly, kill }: Steps): Promise<void> {
  await orderly(8, 'scale', 'billing', '8');
  await kill('voter', 8);
  await orderly(1, 'scale', 'billing', '1');
  await kill('voter', 1);
  await orderly(2, 'scale', 'billing', '2');
  await kill('voter', 2);
  await kill('member', 2);
}

async function runInFolder(
  recipes: Recipes,
  play: (steps: Steps) => Promise<void>,
  load: Load = 'work',
): Promise<void> {
  const file = 'ecosystem.config.cjs';
  const [port = 0] = await freePorts(1);
  const logbook = new Logbook(recipes.folder, 60_000);
  const config = recipes.read(file).replace('PORT: 3000', `PORT: ${port}, NODE_ENV: 'production'`);
  recipes.write(file, config.replace('homedir()', '__dirname').replace('server.', 'probed.'));
  recipes.write('probed.mjs', recipes.read('server.mjs') + heir + logbook.snippet(load));

  const command = async (count: number, ...args: readonly string[]): Promise<void> => {
    await recipes.run(pm2, ...args);
    await logbook.settled(count);
  };
  const orderly = (count: number, ...args: readonly string[]): Promise<void> => {
    return logbook.runStep(`pm2 ${args.join(' ')}`, 'nothing', () => {
      return withPayments(port, command(count, ...args));
    });
  };
  const kill = (role: Role, count: number) => killOne(recipes, logbook, role, count);
  await logbook.runStep('pm2 start, 4 instances', 'nothing', () => command(4, 'start', file));
  await play({ logbook, orderly, kill });
  await recipes.run(pm2, 'delete', 'billing');
  console.log(logbook.judge());
}

/** Only the killed instance's locks wait, for about a lease. No other instance loses a lock. */
function killOne(recipes: Recipes, logbook: Logbook, role: Role, count: number): Promise<void> {
  const [victim] = role === 'voter' ? logbook.voters() : logbook.members();
  assert(victim, `No ${role} runs`);
  const others = logbook.running().filter((page) => page !== victim);
  const [waiter] = others;
  const step = async (): Promise<void> => {
    if (waiter) {
      recipes.write('heir', `home of ${victim.pid}`);
      process.kill(waiter.pid, 'SIGUSR2');
      await logbook.until('an instance waits', () => recipes.read('heir') === 'waits');
    }
    // A kill that ends the mesh also delays a lock that was just released.
    await logbook.until('the last payment is no longer listed', () => {
      const names = namesInUse(join(recipes.folder, '.billing-locks'));
      return names.includes(`home of ${victim.pid}`) && !names.includes('invoice:42');
    });
    const killedAt = Date.now();
    process.kill(victim.pid, 'SIGKILL');
    await logbook.settled(count, [victim]); // PM2 starts a new process
    if (!waiter) return;
    await logbook.until('the lock is taken over', () => Number(recipes.read('heir')));
    const tookMs = Number(recipes.read('heir')) - killedAt;
    console.log(`${seconds(tookMs)} until the lock of the killed ${role} had a new holder`);
    assertWaitedForLease(tookMs);
    const losses = others.flatMap((page) => page.incidents).filter(({ type }) => type === 'loss');
    assert.deepEqual(losses, []);
  };
  const costs = role === 'voter' && count < 3 ? 'a founding' : 'some locks';
  return logbook.runStep(`kill -9 of a ${role} of ${count}`, costs, step, waiter && gapMsMax);
}

/** Three clients pay until `work` has ended. Each request must succeed. */
async function withPayments(port: number, work: Promise<void>): Promise<void> {
  let isOver = false;
  const client = async (): Promise<void> => {
    for (let last = 0; !isOver;) {
      // A new connection each time, because PM2 then chooses another process.
      const options = { host: '127.0.0.1', port, method: 'POST', path: '/pay', agent: false };
      const [response] = await once(request(options).end(), 'response');
      const answer = await text(response);
      const token = Number(/^paid with token (\d+)\n$/.exec(answer)?.[1]);
      assert(token > last, `After token ${last}, the server answered: ${answer}`);
      last = token;
    }
  };
  const ended = work.finally(() => {
    isOver = true;
  });
  await Promise.all([ended, client(), client(), client()]);
}
