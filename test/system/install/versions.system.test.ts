/**
 * Installs the package with each package manager, and uses it with the oldest and newest version of
 * each optional peer dependency. It tests the last commit, and needs Git and the npm registry.
 * install.system.test.ts uses Node's own npm 11, with vitest 4 and fast-check 4.
 *
 * `latest` is not pinned, because that is what new users get. A release that breaks their installs
 * must fail here.
 */

import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test, vi } from 'vitest';
import { firstLock, programIn, requireTurns } from '../../support/first-lock.ts';
import {
  createPlace,
  createProject,
  place,
  type Run,
  requireQuietInstall,
  runWith,
  run as runWithOwnNpm,
  shareRegistry,
} from './place.ts';

const clients = {
  'npm-10': { npm: '10' },
  'npm-latest': { npm: 'latest' },
  pnpm: { pnpm: 'latest' },
  'yarn-1': { yarn: '1' },
  'yarn-latest': { '@yarnpkg/cli-dist': 'latest' },
};

type Client = keyof typeof clients;

/** The manual names these versions. */
const oldest = {
  '@prometheus-io/client': '0.16.0',
  'fast-check': '3.0.0',
  'prom-client': '13.2.0',
  vitest: '3.0.0',
};
const newest = Object.fromEntries(Object.keys(oldest).map((name) => [name, 'latest']));

const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
const tarball = `./lockmesh-${version}.tgz`;
const metrics = readFileSync('test/system/install/user/metrics.mts', 'utf8');

// Installs use the CPU more than they wait.
vi.setConfig({ maxConcurrency: 3 });

beforeAll(createPlace);

beforeAll(async () => {
  const installs = Object.entries(clients).map(async ([client, packages]) => {
    createProject(client, packages);
    await runWithOwnNpm(client, 'npm', 'install');
    printVersions(client, packages);
  });
  await Promise.all(installs);
  await shareRegistry();
  await followReadme('npm-latest'); // the tests install its tarball
});

test.concurrent("README's lines work with npm-10", () => followReadme('npm-10'));

test.concurrent.for([
  ['pnpm', 'pnpm', 'add'],
  ['npm-10', 'npm', 'install'],
  ['npm-latest', 'npm', 'install', '--allow-git=root'],
] as const)('%s installs from a Git URL', async ([client, command, ...args]) => {
  const run = shellOf(client);
  const clone = 'readme-npm-latest/clone';
  const url = `git+file://${join(place, clone)}`;
  const commit = (await run(clone, 'git', 'rev-parse', 'HEAD')).trim();
  const folder = `git-${client}`;
  createProject(folder, {});
  const allowed = `allowBuilds:\n  "lockmesh@${url}#${commit}": true\n`;
  if (client === 'pnpm') writeFileSync(join(place, folder, 'pnpm-workspace.yaml'), allowed);
  await run(folder, command, ...args, url);
  await run(folder, 'node', 'take-a-lock.mjs');
});

test.concurrent.for(Object.entries({ newest, oldest }))(
  'the %s optional peers work',
  async ([folder, peers]) => {
    const run = shellOf('npm-latest');
    await installBeside(run, folder, { ...peers, '@types/node': '26', typescript: '6.0.3' });
    await runFirstProgram(run, folder);
    const vitest = 'node_modules/.bin/vitest';
    await run(folder, vitest, 'run', '--testTimeout=60000', 'simulation.test.mts');
    const successor = metrics.replace('prom-client', '@prometheus-io/client');
    writeFileSync(join(place, folder, 'successor.mts'), successor);
    const programs = ['metrics.mts', 'successor.mts'];
    for (const file of [...programs, 'arbitraries.cjs']) await run(folder, 'node', file);
    const options = ['--noEmit', '--strict', '--module', 'nodenext', '--lib', 'esnext,dom'];
    await run(folder, 'node_modules/.bin/tsc', ...options, 'simulation.test.mts', ...programs);
  },
);

test.concurrent('optional peers that are too old are rejected', async () => {
  const run = shellOf('npm-latest');
  await installBeside(run, 'too-old', { 'fast-check': '2.25.0', 'prom-client': '13.1.0' });
  await run('too-old', 'node', 'too-old.mjs');
});

test.concurrent.for([
  ['pnpm', 'pnpm', 'node'],
  ['yarn-1', 'yarn', 'node'],
  // Node warns of the loader of Yarn's Plug'n'Play.
  ['yarn-latest', 'yarn', 'yarn node --no-warnings'],
] as const)('%s installs the tarball', async ([client, command, start]) => {
  const run = shellOf(client);
  const folder = `with-${client}`;
  createWithTarball(folder, { 'prom-client': '14.2.0' });
  await run(folder, command, 'add', tarball);
  await runFirstProgram(run, folder, start);
  // Plug'n'Play lets lockmesh load only the packages that it declares. It loads no TypeScript.
  writeFileSync(join(place, folder, 'metrics.mjs'), metrics.replace(' as const', ''));
  await run(folder, 'sh', '-c', `${start} metrics.mjs`);
  // Yarn 1 drops the options before `--`, so it cannot start this command.
  const cli = client === 'yarn-1' ? 'node_modules/.bin/lockmesh' : `${command} lockmesh`;
  await run(folder, 'sh', '-c', `${cli} run job --discover '${locksOf(folder)}' -- true`);
});

// Even the range `*` for vitest would crash npm 10 here.
test.concurrent('npm-10 installs where vitest is only an indirect peer dependency', async () => {
  const packages = { '@types/node': '18.19.0', '@vitest/ui': '3.0.0', vite: '5.4.0' };
  await installBeside(shellOf('npm-10'), 'indirect', packages);
});

/** Its commands find this client first. */
function shellOf(client: Client): Run {
  return runWith(`${join(place, client, 'node_modules/.bin')}:${process.env.PATH}`);
}

function locksOf(folder: string): string {
  return join(place, folder, 'locks');
}

function printVersions(folder: string, packages: object): void {
  const versions = Object.keys(packages).map((name) => {
    const file = join(place, folder, 'node_modules', name, 'package.json');
    return `${name} ${JSON.parse(readFileSync(file, 'utf8')).version}`;
  });
  console.log(versions.join(', '));
}

/** @param command what starts Node in this project */
async function runFirstProgram(run: Run, folder: string, command = 'node'): Promise<void> {
  writeFileSync(join(place, folder, firstLock.file), programIn(locksOf(folder)));
  const printed = await run(folder, 'sh', '-c', firstLock.start.replaceAll('node ', `${command} `));
  // On a busy machine, a peer warns that it joins slowly. install.system.test.ts allows no warning.
  requireTurns(printed.replaceAll(/^\{"level":40,.*\n/gm, ''));
}

async function followReadme(client: Client): Promise<void> {
  const run = shellOf(client);
  const [clone, project] = [`readme-${client}/clone`, `readme-${client}/first-lock`];
  await run('.', 'git', 'clone', '--quiet', process.cwd(), clone);
  requireQuietInstall(project, await run(clone, 'sh', '-ec', firstLock.install));
  await runFirstProgram(run, project);
  const changes = await run(clone, 'git', 'status', '--porcelain');
  expect(changes, 'The lines of README.md change the clone').toBe('');
}

function createWithTarball(folder: string, packages: Record<string, string>): void {
  createProject(folder, packages);
  cpSync(join(place, 'readme-npm-latest/first-lock', tarball), join(place, folder, tarball));
}

/** The project has its packages first, so npm cannot choose other versions for lockmesh. */
async function installBeside(run: Run, folder: string, packages: Record<string, string>) {
  createWithTarball(folder, packages);
  await run(folder, 'npm', 'install');
  printVersions(folder, packages);
  await run(folder, 'npm', 'install', tarball);
}
