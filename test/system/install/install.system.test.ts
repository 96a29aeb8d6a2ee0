/**
 * `npm run test:install`: installs the package in a temporary directory as a user would, and uses
 * it there. It tests the last commit, needs Git and the npm registry, and stops at the first
 * command that fails. versions.ts tries other package managers, and other versions of the optional
 * peer dependencies.
 */

import { cpSync, existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { firstLock, programIn, requireTurns } from '../../support/first-lock.ts';
import { readFlags, select } from '../../support/run-cases.ts';
import { createProject, fail, place, requireQuietInstall, run } from './place.ts';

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

/** With `--no`, npx never installs a package of this name from the registry. */
function runCommand(folder: string, args: string, wanted: RegExp): void {
  const printed = run(folder, 'npx', '--no', '--offline', '--', 'lockmesh', ...args.split(' '));
  if (!wanted.test(printed)) fail(`lockmesh ${args} did not print ${wanted}:\n${printed}`);
}

function compile(typescript: string, file: string, compilerOptions: { module: string }): void {
  const config = `${typescript}-${compilerOptions.module}-${file}.json`;
  writeFileSync(join(place, 'tools', config), JSON.stringify({ compilerOptions, files: [file] }));
  run('tools', process.execPath, `node_modules/${typescript}/bin/tsc`, '-p', config);
}

/** Bundles as docs/install.md says, and runs the bundle where it finds no package. */
function runBundled(file: string): void {
  const banner =
    "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);";
  const asModule = ['--bundle', '--platform=node', '--format=esm', '--outfile=../bundle.mjs'];
  run('tools', 'node_modules/.bin/esbuild', file, ...asModule, `--banner:js=${banner}`);
  run('.', process.execPath, 'bundle.mjs');
}

/** Uses the metrics with one client for Prometheus: beside the other client, and then alone. */
function useMetrics(client: string, other: string): void {
  const name = `metrics-${client.replaceAll(/\W/g, '')}`;
  const program = readFileSync('test/system/install/user/metrics.mts', 'utf8');
  writeFileSync(join(place, 'tools', `${name}.mts`), program.replace('prom-client', client));
  run('tools', 'node_modules/.bin/esbuild', `${name}.mts`, `--outfile=${name}.mjs`);
  const use = (): void => {
    run('tools', process.execPath, `${name}.mjs`);
    runBundled(`${name}.mjs`);
  };
  use();
  const [installed, hidden] = [join(place, 'tools/node_modules', other), join(place, 'hidden')];
  renameSync(installed, hidden);
  use();
  compile('typescript', `${name}.mts`, { ...strict, module: 'nodenext' });
  renameSync(hidden, installed);
}

function takeLocks(folder: string): void {
  run(folder, process.execPath, 'take-a-lock.mjs');
  run(folder, process.execPath, 'take-a-lock.cjs');
}

function useClone(): void {
  // A fresh clone has no bundler yet. Its install must survive the flags, and keep out of the JSON.
  const pack = 'npm pack --dry-run --json 2>../pack.log || { cat ../pack.log; false; }';
  const [packed] = JSON.parse(run('clone', 'sh', '-c', pack));
  console.log(`       ${packed.entryCount} files, ${packed.unpackedSize} bytes unpacked`);
  runCommand('clone', 'keygen', /^\w{64}\n/);

  createProject('git', {});
  requireQuietInstall('git', run('git', 'npm', 'install', `git+file://${join(place, 'clone')}`));
  runCommand('git', 'keygen', /^\w{64}\n/);
  takeLocks('git');
}

function useTarball(): void {
  // The lines of README.md create the project first-lock, and install from a tarball.
  requireQuietInstall('first-lock', run('clone', 'sh', '-ec', firstLock.install));
  cpSync('test/system/install/user', join(place, 'first-lock'), { recursive: true });
  writeFileSync(join(place, 'first-lock', firstLock.file), programIn(join(place, 'locks')));
  run('first-lock', process.execPath, 'no-metrics.mjs');
  const path = `PATH=${dirname(process.execPath)}`;
  requireTurns(run('first-lock', 'env', path, '/bin/sh', '-c', firstLock.start));
  takeLocks('first-lock');
  run('first-lock', process.execPath, 'shared-server.mjs');
  run('first-lock', process.execPath, 'ask-the-command.mjs');
}

function useTools(): void {
  if (!existsSync(join(place, 'first-lock'))) useTarball();
  const { version } = JSON.parse(readFileSync(join(place, 'clone/package.json'), 'utf8'));
  const tarball = join(place, 'first-lock', `lockmesh-${version}.tgz`);
  runCommand('first-lock', 'demo --once', /Safe\. Finished in/);
  createProject('tools', tools);
  run('tools', 'npm', 'install', tarball);
  // Jest reports an open handle without failing.
  const report = run('tools', 'npx', 'jest', '--detectOpenHandles', 'jest.test.cjs');
  if (report.includes('open handle')) fail(`Jest found an open handle:\n${report}`);
  run('tools', 'npx', 'vitest', 'run', 'simulation.test.mts');
  for (const [typescript, file, options] of compilations) compile(typescript, file, options);
  runBundled('bundled.mjs');
  useMetrics('prom-client', '@prometheus-io/client');
  useMetrics('@prometheus-io/client', 'prom-client');
  run('tools', 'npx', 'publint', '--strict', tarball);
  // vitest is an ES module, and so is what meets it.
  const exceptVitest = ['--exclude-entrypoints', 'sim/vitest'];
  run('tools', 'npx', 'attw', tarball, '--profile', 'node16', ...exceptVitest);
}

const cases = [
  { name: 'a clone packs, and installs by its Git URL', use: useClone },
  { name: "README's lines install a tarball, and its program runs", use: useTarball },
  { name: 'the demo, test runners, compilers and bundlers accept the package', use: useTools },
];
const selected = select(cases, readFlags());
run('.', 'git', 'clone', '--quiet', process.cwd(), 'clone');
for (const { use } of selected) use();
console.log('The package can be installed and used');
