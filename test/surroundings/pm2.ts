/** Peers under the real PM2. */

import assert from 'node:assert/strict';
import { freePorts } from '../harness/free-ports.ts';
import { answers, pay, Recipes, until } from './recipes.ts';

const pm2 = 'node_modules/.bin/pm2';

export function underPm2(): Promise<void> {
  return Recipes.use(['pm2@7.0.4'], async (recipes) => {
    try {
      await reload(recipes);
      await runEcosystem(recipes);
    } finally {
      await recipes.run(pm2, 'kill');
    }
  });
}

/** In a reload, the new process starts before the old one has ended. */
async function reload(recipes: Recipes): Promise<void> {
  const log = 'service.log';
  const lines = () => recipes.read(log).split('\n').filter(Boolean);
  const [port = 0] = await freePorts(1);
  recipes.write('service.mjs', serviceOf(port));
  recipes.write(log, '');
  await recipes.run(pm2, 'start', 'service.mjs', '-i', '1', '--merge-logs', '-o', log, '-e', log);
  await until('the first process logs', () => lines().length >= 1);
  await recipes.run(pm2, 'reload', 'service');
  await until('the second process logs', () => lines().length >= 3);
  const [service] = JSON.parse((await recipes.run(pm2, 'jlist')).stdout);
  assert.deepEqual([service.pm2_env.status, service.pm2_env.unstable_restarts], ['online', 0]);
  assert.deepEqual(lines(), ['held', 'closed', 'held']);
}

async function runEcosystem(recipes: Recipes): Promise<void> {
  const file = 'ecosystem.config.cjs';
  const ports = [...(await freePorts(6))];
  const text = recipes.read(file).replaceAll(/(?<=PORT: )\d+/g, () => `${ports.pop()}`);
  const origins = [...text.matchAll(/ PORT: (\d+)/g)].map(([, port]) => `http://127.0.0.1:${port}`);
  assert.equal(origins.length, 3);
  recipes.write(file, text);
  for (const command of [
    ['start', file],
    ['restart', 'billing-a'],
  ]) {
    await recipes.run(pm2, ...command);
    for (const origin of origins) await answers(`${origin}/readyz`);
    for (const origin of origins) await pay(origin);
  }
  assert.match(
    recipes.read('home/pm2.log'),
    /billing-a.* exited with code \[0\] via signal \[SIGINT/,
  );
}

function serviceOf(port: number): string {
  return `
    import { createPeer } from 'lockmesh';
    const peer = await createPeer({ listen: { host: '127.0.0.1', port: ${port} } });
    await peer.acquire('x');
    console.log('held');
    process.once('SIGINT', async () => {
      await peer.close();
      console.log('closed');
      process.exit();
    });
  `;
}
