/** Runs the Next.js recipe from docs/frameworks.md, in dev mode and as a build. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, unlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { createPeer } from '../../../src/peer/index.ts';
import { freePorts } from '../../support/free-ports.ts';
import { projectRoot } from '../../support/project-root.ts';
import { until } from '../../support/until.ts';
import { withCleanUp } from '../processes/clean-up.ts';
import { edit, save, saveFiles, serveAndStop, start } from './frameworks.ts';
import { type Environment, Recipes } from './recipes.ts';

const packages = ['next@16.5.3', 'react@19.3.1', 'react-dom@19.3.1'];
const next = 'node_modules/next/dist/bin/next';

/** What the page leaves to its reader. The page and the route `id` show the id of their peer. */
const files = {
  'app/layout.js': 'export default ({ children }) => <html><body>{children}</body></html>;',
  'app/page.js': `
import { connection } from 'next/server';
import { getPeer } from '../peer.js';
export default async function Page() {
  await connection();
  return <p>{'first peer ' + (await getPeer()).id + ';'}</p>;
}`,
  'app/id/route.js': `
import { getPeer } from '../../peer.js';
export const GET = async () => new Response('first peer ' + (await getPeer()).id + ';');`,
};

/** Each payment takes one more lock after its response. */
const work = `
import { appendFileSync } from 'node:fs';
import { after } from 'next/server';
function work({ fence }) {
  after(async () => {
    await new Promise((resolve) => setTimeout(resolve, 200));
    await (await getPeer()).locks.request('receipt', () => appendFileSync('receipts', '.'));
  });
  return 'paid with token ' + fence;
}
export async function POST`;

export function inNext(): Promise<void> {
  return Recipes.use([], async (recipes) => {
    await writeProject(recipes);
    // `next dev` asks a registry for the latest version. Here it asks this server.
    const registry = createServer((_, response) => response.writeHead(404).end());
    const [port] = await freePorts(1);
    await once(registry.listen({ host: '127.0.0.1', port }), 'listening');
    const env = {
      NEXT_TELEMETRY_DISABLED: '1',
      npm_config_registry: `http://127.0.0.1:${port}`,
      PATH: process.env.PATH ?? '',
    };
    try {
      await inProduction(recipes, env);
      await inDev(recipes, env);
    } finally {
      registry.close();
    }
  });
}

async function writeProject(recipes: Recipes): Promise<void> {
  // Next.js treats a linked package as source code, so this check installs the tarball.
  unlinkSync(join(recipes.folder, 'node_modules/lockmesh'));
  const packed = await recipes.run('npm', 'pack', '--silent', '--ignore-scripts', projectRoot());
  const tarball = `./${packed.stdout.trim()}`;
  await recipes.run('npm', 'install', '--no-audit', '--no-fund', tarball, ...packages);
  saveFiles(recipes, 'Next.js');
  for (const [file, code] of Object.entries(files)) save(recipes, file, code);
  edit(recipes, 'app/pay/route.js', ['export async function POST', work]);
  // Without this, Next.js asks the internet for security advisories.
  edit(recipes, 'next.config.mjs', ['{', '{ experimental: { agentUpgrade: false },']);
}

async function inProduction(recipes: Recipes, env: Environment): Promise<void> {
  const discover = join(recipes.folder, 'locks');
  const build = recipes.start([next, 'build'], { ...env, LOCKMESH_DISCOVER: discover });
  build.stdout?.resume();
  assert.deepEqual(await once(build, 'exit'), [0, null]);
  assert(!existsSync(discover), 'The build has started a peer');
  const args = [next, 'start', '--hostname', '127.0.0.1'];
  const visit = (origin: string) => peerOf(origin, 'first');
  await serveAndStop(recipes, { args, env, probe: '/id', end: 143, visit });
  assert.equal(recipes.read('receipts'), '....', 'A callback of after() got no lock');
  await exitsIfRejected(recipes, args, env);
}

/** `env` has no `LOCKMESH_DISCOVER`, so the server cannot create its peer. */
async function exitsIfRejected(
  recipes: Recipes,
  args: readonly string[],
  env: Environment,
): Promise<void> {
  const [port] = await freePorts(1);
  const server = recipes.start(args, { ...env, PORT: String(port) });
  server.stdout?.resume();
  await until('a server without a peer exits', () => server.exitCode !== null);
  assert.equal(server.exitCode, 1);
}

async function inDev(recipes: Recipes, env: Environment): Promise<void> {
  const [port = 0] = await freePorts(1);
  const args = [next, 'dev', '--hostname', '127.0.0.1'];
  // A static file loads no code of the application.
  save(recipes, 'public/up', '');
  const { child, origin } = await start(recipes, { args, env, probe: '/up' }, port);
  // After SIGKILL, the server of `next dev` would outlive its parent.
  const end = () => child.kill('SIGTERM');
  try {
    await withCleanUp(end, async () => {
      const discover = join(recipes.folder, 'locks');
      await using own = await createPeer({ discover, logger: false, mesh: 'billing' });
      await until('the peer joins before a request needs it', () => {
        return own.status().discovery?.list.length === 2;
      });
      const id = await peerOf(origin, 'first');
      edit(recipes, 'peer.js', [/$/, "export const version = 'second';"]);
      for (const file of ['app/page.js', 'app/id/route.js']) {
        edit(recipes, file, ['{ getPeer }', '{ getPeer, version }']);
        edit(recipes, file, ["'first", "version + '"]);
      }
      assert.equal(await peerOf(origin, 'second'), id, 'The reload has started another peer');
    });
  } finally {
    await until('next dev exits', () => (child.exitCode ?? child.signalCode) !== null);
  }
}

/** Waits until the page and the route have this version. Both must name the same peer. */
async function peerOf(origin: string, version: string): Promise<string | undefined> {
  const ids: (string | undefined)[] = [];
  for (const [at, path] of ['/', '/id'].entries()) {
    await until(`${path} has the ${version} version`, async () => {
      const text = await (await fetch(origin + path)).text();
      ids[at] = new RegExp(`${version} peer ([^;'" ]+);`).exec(text)?.[1];
      return ids[at] !== undefined;
    });
  }
  assert.equal(ids[0], ids[1], 'The page and the route have different peers');
  return ids[0];
}
