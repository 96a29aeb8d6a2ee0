/** Runs the server snippets in docs/frameworks.md with the real frameworks. */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { request } from 'node:http';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createPeer } from '../../../src/peer/index.ts';
import { freePorts } from '../../support/free-ports.ts';
import { projectRoot } from '../../support/project-root.ts';
import { until } from '../../support/until.ts';
import { answers, type Environment, Recipes } from './recipes.ts';

export const installed: string = join(projectRoot(), 'node_modules');

/** The function that the page leaves to its reader. */
export const work = `
async function work({ signal, fence }: { signal: AbortSignal; fence: number }) {
  signal.throwIfAborted();
  return 'paid with token ' + fence + '\\n';
}`;

/** Stands for the end of a database, which running work needs until the peer has closed. */
export const closeDatabase = `
if (peer.status().state !== 'closed') {
  console.error('The recipe closes the database before the peer');
  process.exit(1);
}`;

export const compilerOptions: object = {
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

/** A server that takes the lock `invoice:42` for `POST /pay`. */
export interface Server {
  readonly args: readonly string[];
  readonly env?: Environment;
  /** A path that answers 200 when the server runs. */
  readonly probe: string;
}

interface Expected {
  /** A further check of each running instance. */
  readonly visit?: (origin: string) => Promise<unknown>;
  /** The exit code with which the server ends after SIGTERM. */
  readonly end: number;
}

export function inFastify(): Promise<void> {
  return Recipes.use([], async (recipes) => {
    symlinkSync(join(installed, 'fastify'), join(recipes.folder, 'node_modules/fastify'));
    recipes.write('main.ts', blocksOf('Fastify').join('') + work);
    const plugin = `app.register(async (it) => it.addHook('onClose', () => {${closeDatabase}}));`;
    edit(recipes, 'main.ts', ['app.post(', `${plugin}\n$&`]);
    // libraries/migrations.ts runs this recipe with the real umzug.
    recipes.write('app.ts', 'export const umzug = { on(..._: unknown[]) {}, async up() {} };');
    await compileFolder(recipes);
    await serveAndStop(recipes, { args: ['main.js'], probe: '/joined', end: 0 });
  });
}

export function inExpress(): Promise<void> {
  return Recipes.use([], async (recipes) => {
    symlinkSync(join(installed, 'express'), join(recipes.folder, 'node_modules/express'));
    const statement = /^const server = createServer\(.*?^\}\);$/ms;
    edit(recipes, 'server.mjs', [statement, blocksOf('Express').join('')]);
    await serveAndStop(recipes, { args: ['server.mjs'], probe: '/joined', end: 0 });
  });
}

/** The code in a section of the page, with its subsections. */
export function blocksOf(title: string, language = '\\w+'): string[] {
  const page = readFileSync(join(projectRoot(), 'docs/frameworks.md'), 'utf8');
  const section = page.split('\n## ').find((it) => it.startsWith(`${title}\n`)) ?? '';
  const blocks = [...section.matchAll(new RegExp(`^\`{3}${language}\n(.*?)^\`{3}`, 'gms'))];
  assert(blocks.length > 0, `The page has no code for ${title}`);
  return blocks.map(([, code = '']) => code);
}

/** Saves each block of a section whose first line names a file. */
export function saveFiles(recipes: Recipes, title: string): void {
  for (const code of blocksOf(title)) {
    const file = /^\/\/ (\S+)\n/.exec(code)?.[1];
    if (file !== undefined) save(recipes, file, code);
  }
}

export function save(recipes: Recipes, file: string, code: string): void {
  mkdirSync(dirname(join(recipes.folder, file)), { recursive: true });
  recipes.write(file, code);
}

/** Replaces a text that the file must have. */
export function edit(recipes: Recipes, file: string, [old, next]: [string | RegExp, string]): void {
  const before = recipes.read(file);
  const after = before.replace(old, next);
  assert.notEqual(after, before, `${file} lacks ${old}`);
  recipes.write(file, after);
}

/** Compiles the TypeScript in the directory, with the types of the real packages. */
export async function compileFolder(recipes: Recipes): Promise<void> {
  recipes.write('package.json', '{ "type": "module" }');
  recipes.write('tsconfig.json', JSON.stringify({ compilerOptions }));
  await recipes.run(join(installed, '.bin/tsc')).catch(({ stdout }) => assert.fail(stdout));
}

/**
 * Two instances run in single-host mode, and their requests wait for one lock. Then each instance
 * is stopped while it reads a request, so that request asks for its lock only after the signal.
 */
export async function serveAndStop(recipes: Recipes, server: Server & Expected): Promise<void> {
  const ports = await freePorts(2);
  const instances = await Promise.all(ports.map((port) => start(recipes, server, port)));
  for (const { origin } of instances) await server.visit?.(origin);
  const discover = join(recipes.folder, 'locks');
  await using own = await createPeer({ discover, logger: false, mesh: 'billing' });
  const lock = await own.acquire('invoice:42', { timeout: 30_000 });
  const payments = await Promise.all(instances.map(beginPayment));
  const release = async (): Promise<void> => {
    await until('both instances wait for the lock', async () => {
      const { pending } = await own.query({ scope: 'mesh' });
      return new Set(pending.map(({ clientId }) => clientId)).size === 2;
    });
    await lock.release();
  };
  const [tokens] = await Promise.all([Promise.all(payments.map((end) => end())), release()]);
  assert(new Set(tokens).size === 2 && Math.min(...tokens) > lock.token, `Tokens: ${tokens}`);

  for (const instance of instances) {
    const { child, origin, trace } = instance;
    const endPayment = await beginPayment(instance);
    child.kill('SIGTERM');
    await until('the server stops listening', async () => {
      return (await fetch(origin, { method: 'HEAD' }).catch(() => null)) === null;
    });
    assert((await endPayment()) > Math.max(...tokens));
    await until('the process exits', () => (child.exitCode ?? child.signalCode) !== null);
    assert.equal(child.exitCode ?? child.signalCode, server.end);
    // Only after `close()` is this the last line. A peer that joins a mesh also writes one.
    const { type, error } = JSON.parse(recipes.read(trace).trimEnd().split('\n').at(-1) ?? '');
    assert.deepEqual([type, error], ['end', null], 'The recipe did not close its peer');
  }
}

export interface Instance {
  readonly child: ChildProcess;
  readonly origin: string;
  readonly trace: string;
}

export async function start(recipes: Recipes, server: Server, port: number): Promise<Instance> {
  const [origin, trace] = [`http://127.0.0.1:${port}`, `trace-${port}`];
  const child = recipes.start(server.args, {
    ...server.env,
    HOST: '127.0.0.1',
    PORT: `${port}`,
    LOCKMESH_DISCOVER: join(recipes.folder, 'locks'),
    LOCKMESH_TRACE: join(recipes.folder, trace),
  });
  child.stdout?.resume();
  await answers(origin + server.probe);
  return { child, origin, trace };
}

/** Resolves when the server has the headers. The function sends the body, and returns the token. */
async function beginPayment({ origin }: Instance): Promise<() => Promise<number>> {
  const headers = { 'content-type': 'application/json', expect: '100-continue' };
  const signal = AbortSignal.timeout(60_000);
  const call = request(`${origin}/pay`, { agent: false, headers, method: 'POST', signal });
  await once(call, 'continue');
  return async () => {
    const [response] = await once(call.end('{ "invoice": 42 }'), 'response');
    const answer = await text(response);
    assert.match(answer, /^paid with token \d+\s*$/);
    return Number(answer.split(' ').at(-1));
  };
}
