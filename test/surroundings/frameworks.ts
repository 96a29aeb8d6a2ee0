/** The recipes of docs/frameworks.md run from the text of that page, with the real frameworks. */

import assert from 'node:assert/strict';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createPeer } from '../../src/peer/index.ts';
import { freePorts } from '../harness/free-ports.ts';
import { projectRoot } from '../project-root.ts';
import { answers, pay, Recipes, until } from './recipes.ts';

const installed = join(projectRoot(), 'node_modules');
export const nest: readonly string[] = ['@nestjs/common@12.6.3', '@nestjs/core@12.6.3'];

/** The function that the page leaves to its reader. */
const work = `
async function work({ signal, fence }: { signal: AbortSignal; fence: number }) {
  signal.throwIfAborted();
  return 'paid with token ' + fence + '\\n';
}`;

const compilerOptions = {
  emitDecoratorMetadata: true,
  experimentalDecorators: true,
  isolatedModules: true,
  module: 'nodenext',
  skipLibCheck: true,
  strict: true,
  target: 'es2023',
  typeRoots: [join(installed, '@types')],
  types: ['node'],
};

export function inFastify(): Promise<void> {
  return Recipes.use([], async (recipes) => {
    symlinkSync(join(installed, 'fastify'), join(recipes.folder, 'node_modules/fastify'));
    await compile(recipes, 'Fastify');
    assert.equal(await serveAndStop(recipes), 0);
  });
}

export function inNest(): Promise<void> {
  return Recipes.use([...nest, '@nestjs/platform-express@12.6.3'], async (recipes) => {
    await compile(recipes, 'NestJS');
    // NestJS sends the signal to itself again, after its hooks.
    assert.equal(await serveAndStop(recipes), 'SIGTERM');
  });
}

async function compile(recipes: Recipes, title: string): Promise<void> {
  const page = readFileSync(join(projectRoot(), 'docs/frameworks.md'), 'utf8');
  const section = page.split(/\n#+ /).find((text) => text.startsWith(title)) ?? '';
  const blocks = section.matchAll(/^```\w+\n(?:\/\/ (\S+)\n)?(.*?)^```/gms);
  for (const [, file = 'main.ts', code] of blocks) recipes.write(file, code + work);
  await compileFolder(recipes);
}

/** Compiles the TypeScript in the folder, with the types of the real packages. */
export async function compileFolder(recipes: Recipes): Promise<void> {
  recipes.write('package.json', '{ "type": "module" }');
  recipes.write('tsconfig.json', JSON.stringify({ compilerOptions }));
  await recipes.run(join(installed, '.bin/tsc')).catch(({ stdout }) => assert.fail(stdout));
}

/** Stops the server while a request waits for the lock. Returns how the process ended. */
async function serveAndStop(recipes: Recipes): Promise<number | string | null> {
  const [http, own, port = 0] = await freePorts(3);
  const host = '127.0.0.1';
  const origin = `http://${host}:${http}`;
  const voters = { a: `ws://${host}:${own}`, b: `ws://${host}:${port}` };
  const child = recipes.start(['main.js'], {
    HOST: host,
    PORT: `${http}`,
    LOCKMESH_ID: 'a',
    LOCKMESH_LISTEN_HOST: host,
    LOCKMESH_LISTEN_PORT: `${own}`,
    LOCKMESH_TRACE: 'trace',
    LOCKMESH_VOTERS: `a=${voters.a},b=${voters.b}`,
  });
  await answers(`${origin}/livez`);
  await answers(`${origin}/readyz`, 503);
  const listen = { host, port };
  await using other = await createPeer({ id: 'b', listen, logger: false, mesh: 'billing', voters });
  await answers(`${origin}/readyz`);
  const lock = await other.acquire('invoice:42');
  const stop = async (): Promise<void> => {
    await until('the request waits', () => lock.contended.aborted);
    child.kill('SIGTERM');
    await until('the server stops listening', async () => {
      return (await fetch(origin, { method: 'HEAD' }).catch(() => null)) === null;
    });
    await lock.release();
  };
  const [token] = await Promise.all([pay(origin), stop()]);
  assert.ok(token > lock.token);
  await until('the process ends', () => (child.exitCode ?? child.signalCode) !== null);
  assert.ok(recipes.read('trace').includes('"retire"'), 'The recipe did not close its peer');
  return child.exitCode ?? child.signalCode;
}
