/**
 * The example server runs as documented, and the deployment pages quote examples/deploy
 * exactly.
 * recipes.system.test.ts runs those files with the real tools.
 */

import { once } from 'node:events';
import { expect, test } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { freePorts } from '../../support/free-ports.ts';
import { filesIn, textOf } from '../../support/sources.ts';
import { until } from '../../support/until.ts';
import { snippetsOf } from '../../tidy/snippets.ts';
import { edit } from './frameworks.ts';
import { answers, pay, Recipes, secret, terminate } from './recipes.ts';

const pages = ['deploy', 'single-host', 'kubernetes', 'dns', 'install'];
const deploy = pages.flatMap((page) => snippetsOf(`docs/${page}.md`, textOf(`docs/${page}.md`)));
// test/system/containers runs the rolling update.
const [serve = '', _rollingUpdate, bundle = '', ...otherCommands] = deploy
  .filter(({ language }) => language === 'sh')
  .map(({ code }) => code);

test('the deployment pages quote whole files, or lines of a manifest', () => {
  const files = filesIn('examples/deploy', '').map(textOf);
  const quotes = deploy.filter(({ language }) => language !== 'ts' && language !== 'sh');
  expect(quotes).not.toEqual([]);
  const untrue = quotes.filter(({ code, language }) => {
    return !files.some((file) => (language === 'yaml' ? file.includes(code) : file === code));
  });
  expect(untrue).toEqual([]);
  expect(otherCommands).toEqual([]);
});

test('install.md shows the bundler banner that test/system/install uses', () => {
  const [, banner = 'no banner in install.md'] = /--banner:js="(.+)"/.exec(bundle) ?? [];
  expect(textOf('test/system/install/install.system.test.ts')).toContain(banner);
});

test('install.md names the file that `npm pack` writes', () => {
  const { name, version } = JSON.parse(textOf('package.json'));
  expect(textOf('docs/install.md')).toContain(`${name}-${version}.tgz`);
});

test('the example server pays, reports an unknown outcome, and exits on SIGTERM', async () => {
  const [port] = await freePorts(1);
  const [variables = '', file = ''] = serve.trim().split(' node ');
  const env = Object.fromEntries(variables.split(' ').map((one) => one.split(/=(.*)/)));
  await Recipes.use([], async (recipes) => {
    const folder = env.LOCKMESH_DISCOVER.replace('$HOME', recipes.folder);
    const own = { PORT: `${port}`, LOCKMESH_DISCOVER: folder };
    // The third call fails before its work, and the fourth loses its lock during the work.
    const faults = 'const faults = [{}, {}, { signal: AbortSignal.abort() }, { maxHold: 200 }];';
    edit(recipes, file, ['async function answer', `${faults}\n$&`]);
    edit(recipes, file, ['timeout: 5_000', '$&, ...faults.shift()']);
    edit(recipes, file, ['sleep(100', 'sleep(faults.length > 0 ? 0 : 60_000']);
    const child = recipes.start([file], { ...env, ...own });
    const origin = `http://127.0.0.1:${port}`;
    await answers(`${origin}/joined`);
    expect(await pay(origin)).toBeLessThan(await pay(origin));
    for (const expected of ['503 try again later\n', '500 the outcome is unknown\n']) {
      const response = await fetch(`${origin}/pay`, { method: 'POST' });
      expect(`${response.status} ${await response.text()}`).toBe(expected);
    }
    await terminate(child);
  });
});

test('voter.mjs gives two instances three voters, and hands off its vote on SIGTERM', async () => {
  const [port] = await freePorts(1);
  await Recipes.use([], async (recipes) => {
    const discover = `${recipes.folder}/locks`;
    const env = { HOST: '127.0.0.1', PORT: `${port}`, LOCKMESH_DISCOVER: discover };
    const voter = recipes.start(['voter.mjs'], env);
    await answers(`http://127.0.0.1:${port}/joined`);
    await using peer = await createPeer({ discover, logger: false, mesh: 'billing' });
    await using other = await createPeer({ discover, logger: false, mesh: 'billing' });
    await until('three peers vote', () => other.status().voters.length === 3);
    const lock = await peer.acquire('survivor');
    await terminate(voter);
    await until('one peer votes', () => other.status().voters.length === 1);
    expect(lock.held).toBe(true);
  });
});

const handler = deploy.find(({ code }) => code.includes('uncaughtException'))?.code;

test.concurrent.each([
  { fault: 'throw error', hasHandler: true },
  { fault: 'Promise.reject(error)', hasHandler: true },
  { fault: 'throw error', hasHandler: false },
])('after $fault in the only voter, locks survive with the handler: $hasHandler', async (row) => {
  const [voterPort = 0, port = 0] = await freePorts(2);
  const host = '127.0.0.1';
  const list = [`${host}:${voterPort}`, `${host}:${port}`];
  const options = { discoveryDelay: 0, lease: 4_000, logger: false, secret } as const;
  const program = `
    import { createPeer } from 'lockmesh';
    const options = ${JSON.stringify({ ...options, listen: { host, port: voterPort } })};
    const peer = await createPeer({ ...options, discover: () => ['${list[0]}'] });
    ${row.hasHandler ? handler : ''}
    const error = 'an intended crash';
    process.on('SIGUSR2', () => { ${row.fault}; });
    await peer.acquire('voter');
    console.log('holds');`;
  await Recipes.use([], async (recipes) => {
    recipes.write('voter.mjs', program);
    const voter = recipes.start(['voter.mjs']);
    await until('the voter holds its lock', () => Boolean(voter.stdout?.read()));
    await using peer = await createPeer({
      ...options,
      discover: () => list,
      listen: { host, port },
    });
    await peer.ready();
    const lock = await peer.acquire('survivor');
    expect(peer.status().voters).toMatchObject([{ self: false }]);
    voter.kill('SIGUSR2');
    expect(await once(voter, 'exit')).toEqual([1, null]);
    list.shift();
    await peer.acquire('voter');
    expect(lock.signal.aborted).toBe(!row.hasHandler);
  });
});
