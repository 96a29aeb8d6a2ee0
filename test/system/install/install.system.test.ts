/**
 * Installs the package in a temporary directory as a user would, and uses it there. It tests the
 * last commit, and needs Git and the npm registry. versions.system.test.ts tries other package
 * managers, and other versions of the optional peer dependencies.
 */

import { cpSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { firstLock, programIn, requireTurns } from '../../support/first-lock.ts';
import { createPlace, createProject, place, requireQuietInstall, run } from './place.ts';

/** What the check itself uses, in the versions that it was written for. */
const tools = {
  '@arethetypeswrong/cli': '0.18.5',
  '@prometheus-io/client': '0.16.1',
  '@types/node': '26.6.13',
  esbuild: '0.28.2',
  'fast-check': '4.10.2',
  jest: '30.5.2',
  'prom-client': '15.1.3',
  publint: '0.3.25',
  typescript: '7.1.2',
  'typescript-5': 'npm:typescript@5.9.3',
  vitest: '4.1.12',
};

const strict = {
  ...{ exactOptionalPropertyTypes: true, noEmit: true, strict: true },
  ...{ lib: ['es2022'], target: 'es2022', skipLibCheck: false },
};

/** Ways to compile a service, each with the TypeScript that knows it. */
const compilations = [
  ['typescript', 'service.ts', { ...strict, module: 'commonjs' }],
  ['typescript', 'service.ts', { ...strict, module: 'nodenext' }],
  ['typescript', 'service.ts', { ...strict, module: 'preserve' }],
  ['typescript-5', 'service.ts', { ...strict, module: 'commonjs' }],
  ['typescript', 'simulation.test.mts', { ...strict, module: 'nodenext', lib: ['esnext', 'dom'] }],
] as const;

let installLog: string;

beforeAll(createPlace);

// The lines of README.md create the project first-lock, and install from a tarball.
beforeAll(async () => {
  await run('.', 'git', 'clone', '--quiet', process.cwd(), 'clone');
  installLog = await run('clone', 'sh', '-ec', firstLock.install);
});

// On a busy machine, a peer would warn that it joins slowly, so nothing runs beside this test.
test("README's lines install a tarball, and its program runs", { tags: 'smoke' }, async () => {
  requireQuietInstall('first-lock', installLog);
  expect(await run('clone', 'git', 'status', '--porcelain')).toBe('');
  cpSync('test/system/install/user', join(place, 'first-lock'), { recursive: true });
  writeFileSync(join(place, 'first-lock', firstLock.file), programIn(join(place, 'locks')));
  await run('first-lock', process.execPath, 'no-metrics.mjs');
  const path = `PATH=${dirname(process.execPath)}`;
  requireTurns(await run('first-lock', 'env', path, '/bin/sh', '-c', firstLock.start));
  await takeLocks('first-lock');
  await run('first-lock', process.execPath, 'shared-server.mjs');
  await run('first-lock', process.execPath, 'ask-the-command.mjs');
});

test('the installed demo is safe', async () => {
  expect(await runCli('first-lock', 'demo', '--once')).toMatch(/Safe\. Finished in/);
});

test.concurrent('a clone packs, and installs by its Git URL', async () => {
  await run('.', 'git', 'clone', '--quiet', process.cwd(), 'fresh');
  // A fresh clone has no bundler yet. Its install must survive the flags, and keep out of the JSON.
  const pack = 'npm pack --dry-run --json 2>../pack.log || { cat ../pack.log; false; }';
  const [packed] = JSON.parse(await run('fresh', 'sh', '-c', pack));
  console.log(`${packed.entryCount} files, ${packed.unpackedSize} bytes unpacked`);
  expect(await runCli('fresh', 'keygen')).toMatch(/^\w{64}\n/);

  createProject('git', {});
  const url = `git+file://${join(place, 'fresh')}`;
  requireQuietInstall('git', await run('git', 'npm', 'install', url));
  expect(await runCli('git', 'keygen')).toMatch(/^\w{64}\n/);
  await takeLocks('git');
});

test.concurrent('test runners, compilers and bundlers accept the package', async () => {
  const { version } = JSON.parse(readFileSync(join(place, 'clone/package.json'), 'utf8'));
  const tarball = join(place, 'first-lock', `lockmesh-${version}.tgz`);
  createProject('tools', tools);
  await run('tools', 'npm', 'install', tarball);
  // Jest reports an open handle without failing.
  const report = await run('tools', 'npx', 'jest', '--detectOpenHandles', 'jest.test.cjs');
  expect(report).not.toContain('open handle');
  await run('tools', 'npx', 'vitest', 'run', 'simulation.test.mts');
  for (const [typescript, file, options] of compilations) await compile(typescript, file, options);
  await runBundled('bundled.mjs');
  await useMetrics('prom-client', '@prometheus-io/client');
  await useMetrics('@prometheus-io/client', 'prom-client');
  await run('tools', 'npx', 'publint', '--strict', tarball);
  // vitest is an ES module, and so is what meets it.
  const exceptVitest = ['--exclude-entrypoints', 'sim/vitest'];
  await run('tools', 'npx', 'attw', tarball, '--profile', 'node16', ...exceptVitest);
});

/** With `--no`, npx never installs a package of this name from the registry. */
function runCli(folder: string, ...args: string[]): Promise<string> {
  return run(folder, 'npx', '--no', '--offline', '--', 'lockmesh', ...args);
}

async function compile(typescript: string, file: string, compilerOptions: { module: string }) {
  const config = `${typescript}-${compilerOptions.module}-${file}.json`;
  writeFileSync(join(place, 'tools', config), JSON.stringify({ compilerOptions, files: [file] }));
  await run('tools', process.execPath, `node_modules/${typescript}/bin/tsc`, '-p', config);
}

/** Bundles as docs/install.md says, and runs the bundle where it finds no package. */
async function runBundled(file: string): Promise<void> {
  const banner =
    "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);";
  const asModule = ['--bundle', '--platform=node', '--format=esm', '--outfile=../bundle.mjs'];
  await run('tools', 'node_modules/.bin/esbuild', file, ...asModule, `--banner:js=${banner}`);
  await run('.', process.execPath, 'bundle.mjs');
}

/** Uses the metrics with one client for Prometheus: beside the other client, and then alone. */
async function useMetrics(client: string, other: string): Promise<void> {
  const name = `metrics-${client.replaceAll(/\W/g, '')}`;
  const program = readFileSync('test/system/install/user/metrics.mts', 'utf8');
  writeFileSync(join(place, 'tools', `${name}.mts`), program.replace('prom-client', client));
  await run('tools', 'node_modules/.bin/esbuild', `${name}.mts`, `--outfile=${name}.mjs`);
  const use = async (): Promise<void> => {
    await run('tools', process.execPath, `${name}.mjs`);
    await runBundled(`${name}.mjs`);
  };
  await use();
  const [installed, hidden] = [join(place, 'tools/node_modules', other), join(place, 'hidden')];
  renameSync(installed, hidden);
  await use();
  await compile('typescript', `${name}.mts`, { ...strict, module: 'nodenext' });
  renameSync(hidden, installed);
}

async function takeLocks(folder: string): Promise<void> {
  await run(folder, process.execPath, 'take-a-lock.mjs');
  await run(folder, process.execPath, 'take-a-lock.cjs');
}
