/**
 * `npm run test:versions`: installs the package with each package manager, and uses it with the
 * oldest and newest version of each optional peer dependency. It tests the last commit, and needs
 * Git and the npm registry.
 *
 * `latest` is not pinned, because that is what new users get. A release that breaks their installs
 * must fail here.
 */

import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { firstLock, programIn, requireTurns } from '../../support/first-lock.ts';
import { readFlags, select } from '../../support/run-cases.ts';
import {
  createProject,
  env,
  fail,
  place,
  requireQuietInstall,
  run,
  shareRegistry,
} from './place.ts';

const clients = {
  'npm-10': { npm: '10' },
  'npm-11': { npm: '11' },
  'npm-latest': { npm: 'latest' },
  pnpm: { pnpm: 'latest' },
  'yarn-1': { yarn: '1' },
  'yarn-latest': { '@yarnpkg/cli-dist': 'latest' },
};

/** The manual names these versions. main.ts has vitest 4 and fast-check 4. */
const oldest = {
  '@prometheus-io/client': '0.16.0',
  'fast-check': '3.0.0',
  'prom-client': '13.2.0',
  vitest: '3.0.0',
};
const newest = Object.fromEntries(Object.keys(oldest).map((name) => [name, 'latest']));

const cases = [
  { name: 'the oldest and the newest optional peers', use: usePeers },
  { name: 'other clients: pnpm, Yarn and older npm', use: useOtherClients },
  { name: 'a git URL with pnpm and npm', use: installFromGit },
];
const selected = select(cases, readFlags());

const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
const tarball = `./lockmesh-${version}.tgz`;
const metrics = readFileSync('test/system/install/user/metrics.mts', 'utf8');
const { PATH } = process.env;

/** The next commands find this client. */
function choose(client: keyof typeof clients): void {
  Object.assign(env, { PATH: `${join(place, client, 'node_modules/.bin')}:${PATH}` });
}

function printVersions(folder: string, packages: object): void {
  for (const name of Object.keys(packages)) {
    const file = join(place, folder, 'node_modules', name, 'package.json');
    console.log(`       ${name} ${JSON.parse(readFileSync(file, 'utf8')).version}`);
  }
}

function installClients(): void {
  choose('npm-latest');
  for (const [client, packages] of Object.entries(clients)) {
    createProject(client, packages);
    run(client, 'npm', 'install');
    printVersions(client, packages);
  }
  shareRegistry();
}

/** @param command what starts Node in this project */
function runFirstProgram(folder: string, command = 'node'): void {
  writeFileSync(join(place, folder, firstLock.file), programIn(join(place, 'locks')));
  const printed = run(folder, 'sh', '-c', firstLock.start.replaceAll('node ', `${command} `));
  // On a busy machine, a peer warns that it joins slowly. main.ts requires a silent run.
  requireTurns(printed.replaceAll(/^\{"level":40,.*\n/gm, ''));
}

function followReadme(client: keyof typeof clients): void {
  choose(client);
  const [clone, project] = [`readme-${client}/clone`, `readme-${client}/first-lock`];
  run('.', 'git', 'clone', '--quiet', process.cwd(), clone);
  requireQuietInstall(project, run(clone, 'sh', '-ec', firstLock.install));
  runFirstProgram(project);
  const changes = run(clone, 'git', 'status', '--porcelain');
  if (changes !== '') fail(`The lines of README.md change the clone:\n${changes}`);
}

function createWithTarball(folder: string, packages: Readonly<Record<string, string>>): void {
  createProject(folder, packages);
  cpSync(join(place, 'readme-npm-latest/first-lock', tarball), join(place, folder, tarball));
}

/** The project has its packages first, so npm cannot choose other versions for lockmesh. */
function installBeside(folder: string, packages: Readonly<Record<string, string>>): void {
  createWithTarball(folder, packages);
  run(folder, 'npm', 'install');
  printVersions(folder, packages);
  run(folder, 'npm', 'install', tarball);
}

function useOtherClients(): void {
  for (const [client, command, start] of [
    ['pnpm', 'pnpm', 'node'],
    ['yarn-1', 'yarn', 'node'],
    // Node warns of the loader of Yarn's Plug'n'Play.
    ['yarn-latest', 'yarn', 'yarn node --no-warnings'],
  ] as const) {
    const folder = `with-${client}`;
    choose(client);
    createWithTarball(folder, { 'prom-client': '14.2.0' });
    run(folder, command, 'add', tarball);
    runFirstProgram(folder, start);
    // Plug'n'Play lets lockmesh load only the packages that it declares. It loads no TypeScript.
    writeFileSync(join(place, folder, 'metrics.mjs'), metrics.replace(' as const', ''));
    run(folder, 'sh', '-c', `${start} metrics.mjs`);
    // Yarn 1 drops the options before `--`, so it cannot start this command.
    const cli = client === 'yarn-1' ? 'node_modules/.bin/lockmesh' : `${command} lockmesh`;
    run(folder, 'sh', '-c', `${cli} run job --discover '${join(place, 'locks')}' -- true`);
  }
  followReadme('npm-11');
  followReadme('npm-10');
  // Here, vitest is only the peer of another package. Even the range `*` for it crashes npm 10.
  installBeside('indirect', { '@types/node': '18.19.0', '@vitest/ui': '3.0.0', vite: '5.4.0' });
}

/** main.ts does this with npm 11. */
function installFromGit(): void {
  const clone = 'readme-npm-latest/clone';
  const url = `git+file://${join(place, clone)}`;
  const commit = run(clone, 'git', 'rev-parse', 'HEAD').trim();
  for (const [client, command, ...args] of [
    ['pnpm', 'pnpm', 'add'],
    ['npm-10', 'npm', 'install'],
    ['npm-latest', 'npm', 'install', '--allow-git=root'],
  ] as const) {
    const folder = `git-${client}`;
    choose(client);
    createProject(folder, {});
    const allowed = `allowBuilds:\n  "lockmesh@${url}#${commit}": true\n`;
    if (client === 'pnpm') writeFileSync(join(place, folder, 'pnpm-workspace.yaml'), allowed);
    run(folder, command, ...args, url);
    run(folder, 'node', 'take-a-lock.mjs');
  }
}

function usePeers(): void {
  choose('npm-latest');
  const successor = metrics.replace('prom-client', '@prometheus-io/client');
  for (const [folder, peers] of Object.entries({ newest, oldest })) {
    installBeside(folder, { ...peers, '@types/node': '26', typescript: '6.0.3' });
    runFirstProgram(folder);
    run(folder, 'node_modules/.bin/vitest', 'run', '--testTimeout=60000', 'simulation.test.mts');
    writeFileSync(join(place, folder, 'successor.mts'), successor);
    const programs = ['metrics.mts', 'successor.mts'];
    for (const file of [...programs, 'arbitraries.cjs']) run(folder, 'node', file);
    const options = ['--noEmit', '--strict', '--module', 'nodenext', '--lib', 'esnext,dom'];
    run(folder, 'node_modules/.bin/tsc', ...options, 'simulation.test.mts', ...programs);
  }
  installBeside('too-old', { 'fast-check': '2.25.0', 'prom-client': '13.1.0' });
  run('too-old', 'node', 'too-old.mjs');
}

installClients();
followReadme('npm-latest');
for (const { use } of selected) use();
console.log('The package can be installed and used with these versions');
