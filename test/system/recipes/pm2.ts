/** Peers under the real PM2. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createObserver } from '../../../src/tools/observer/index.ts';
import { freePorts } from '../../support/free-ports.ts';
import { until } from '../../support/until.ts';
import { withCleanUp } from '../processes/clean-up.ts';
import { answers, pay, Recipes, secret } from './recipes.ts';

export const pm2 = 'node_modules/.bin/pm2';
const newSecret = 'the second secret';

export function underPm2(): Promise<void> {
  return withPm2((recipes) => reloadCluster(recipes).then(() => runEcosystem(recipes)));
}

export function withPm2(
  check: (recipes: Recipes) => Promise<void>,
  packages: readonly string[] = [],
): Promise<void> {
  return Recipes.use([...packages, 'pm2@7.0.4'], (recipes) => {
    const end = () => spawnSync(pm2, ['kill'], { cwd: recipes.folder, env: recipes.env });
    return withCleanUp(end, () => check(recipes));
  });
}

/** In a reload, the new process starts before the old one has ended. */
async function reloadCluster(recipes: Recipes): Promise<void> {
  const log = 'service.log';
  const lines = () => recipes.read(log).split('\n').filter(Boolean);
  const app = { script: 'service.mjs', exec_mode: 'cluster', instances: 3, listen_timeout: 5_000 };
  const logs = { merge_logs: true, out_file: log, error_file: log };
  recipes.write('cluster.json', JSON.stringify({ apps: [{ name: 'service', ...app, ...logs }] }));
  recipes.write('service.mjs', serviceOf(await freePorts(3)));
  recipes.write(log, '');
  await recipes.run(pm2, 'start', 'cluster.json');
  await until('three voters are ready', () => lines().length >= 3);

  const reload = async (...flags: readonly string[]): Promise<string> => {
    const before = lines().length;
    await recipes.run(pm2, 'reload', 'service', ...flags);
    await until('three voters are replaced', () => lines().length >= before + 6);
    return lines().slice(before).join(' ');
  };
  assert.match(await reload(), /^closed closed /);
  assert.equal(await reload('--parallel', '1'), 'closed ready closed ready closed ready');
  for (const { pm2_env } of JSON.parse((await recipes.run(pm2, 'jlist')).stdout)) {
    assert.deepEqual([pm2_env.status, pm2_env.restart_time], ['online', 2]);
  }
  await recipes.run(pm2, 'delete', 'service');
}

async function runEcosystem(recipes: Recipes): Promise<void> {
  const file = 'ecosystem-voters.config.cjs';
  const ports = [...(await freePorts(6))];
  const text = recipes.read(file).replaceAll(/(?<=PORT: )\d+/g, () => `${ports.pop()}`);
  const origins = [...text.matchAll(/ PORT: (\d+)/g)].map(([, port]) => `http://127.0.0.1:${port}`);
  const urls = [...text.matchAll(/_PORT: (\d+)/g)].map(([, port]) => `ws://127.0.0.1:${port}`);
  assert.deepEqual([origins.length, urls.length], [3, 3]);
  recipes.write(file, text);
  const runAndPay = async (...command: readonly string[]): Promise<void> => {
    await recipes.run(pm2, ...command);
    for (const origin of origins) await answers(`${origin}/readyz`);
    for (const origin of origins) await pay(origin);
  };
  await runAndPay('start', file);

  recipes.secret = `${secret},${newSecret}`;
  await runAndPay('restart', 'billing-a');
  assert.match(
    recipes.read('home/pm2.log'),
    /billing-a.* exited with code \[0\] via signal \[SIGINT/,
  );
  for (const url of urls) assert.deepEqual(await secretsOf(url), [secret]);

  for (const secrets of [[secret, newSecret], [newSecret]]) {
    recipes.secret = secrets.join(',');
    for (const id of ['a', 'b', 'c']) await runAndPay('restart', `billing-${id}`, '--update-env');
    for (const url of urls) assert.deepEqual(await secretsOf(url), secrets);
  }
}

/** The secrets that the voter at `url` accepts. */
async function secretsOf(url: string): Promise<readonly string[]> {
  const accepted: string[] = [];
  for (const each of [secret, newSecret]) {
    try {
      await (await createObserver({ url, secret: each })).close();
      accepted.push(each);
    } catch (error) {
      assert.match(String(error), /secret/);
    }
  }
  return accepted;
}

/** With members, a new voter is ready after one lease. */
function serviceOf(ports: readonly number[]): string {
  return `
    import { createPeer } from 'lockmesh';
    const ports = [${ports}];
    const at = process.env.NODE_APP_INSTANCE;
    const peer = await createPeer({
      id: 'v' + at,
      voters: Object.fromEntries(ports.map((port, at) => ['v' + at, 'ws://127.0.0.1:' + port])),
      listen: { host: '127.0.0.1', port: ports[at] },
      members: true,
      lease: 2_000,
      logger: false,
    });
    process.once('SIGINT', async () => {
      await peer.close();
      console.log('closed');
      process.exit();
    });
    await peer.ready();
    console.log('ready');
  `;
}
