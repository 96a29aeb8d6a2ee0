/** Runs the NestJS recipe from docs/frameworks.md, in both module formats. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { freePorts } from '../../support/free-ports.ts';
import { until } from '../../support/until.ts';
import {
  blocksOf,
  closeDatabase,
  compilerOptions,
  edit,
  installed,
  save,
  saveFiles,
  serveAndStop,
} from './frameworks.ts';
import { pm2, withPm2 } from './pm2.ts';
import type { Recipes } from './recipes.ts';

export const nest: readonly string[] = ['@nestjs/common@12.6.3', '@nestjs/core@12.6.3'];
export const nestPackages: readonly string[] = [
  ...nest,
  '@nestjs/platform-express@12.6.3',
  '@nestjs/testing@12.6.3',
];

/** The page leaves controllers to its reader. */
const controller = `
import { Controller, Inject, Post } from '@nestjs/common';
import type { Peer } from 'lockmesh';

@Controller()
class Pay {
  constructor(@Inject(PEER) private readonly peer: Peer) {}
  onModuleDestroy() {
    const { peer } = this;${closeDatabase}
  }
  @Post('pay')
  pay() {
    return this.peer.locks.request('invoice:42', ({ token }) => 'paid with token ' + token);
  }
}

@Module({ controllers: [Pay],`;

/** A one-off command that boots the application's providers, and outlasts two due times. */
const command = `
import { setTimeout as sleep } from 'node:timers/promises';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Digest } from './digest.js';
import { LocksModule, PEER } from './locks.module.js';

@Module({ imports: [LocksModule], providers: [Digest] })
class CommandModule {}

void NestFactory.createApplicationContext(CommandModule).then(async (app) => {
  await app.get(PEER).withLock('migrations', () => sleep(2_500));
  await app.close();
});`;

const noteRun = `process.getBuiltinModule('fs').appendFileSync('runs', due.getTime() + '\\n');`;

export function inNest(type: 'module' | 'commonjs'): Promise<void> {
  return withPm2(async (recipes) => {
    writeProject(recipes, type);
    console.log(`NestJS as ${type}: ${await underPm2(recipes)}`);
    await serveAndStop(recipes, { args: ['dist/main.js'], probe: '/joined', end: 0 });
    await inTestingModule(recipes);
  }, nestPackages);
}

/** `nest build` is the compiler with the options that `nest new` writes. */
export function writeProject(recipes: Recipes, type: string): void {
  const scripts = { build: join(installed, '.bin/tsc') };
  const types = ['node', join(installed, 'vitest/globals')];
  const folders = { rootDir: 'src', outDir: 'dist', types };
  const config = { compilerOptions: { ...compilerOptions, ...folders }, include: ['src'] };
  save(recipes, 'package.json', JSON.stringify({ type, scripts }));
  save(recipes, 'tsconfig.json', JSON.stringify(config));
  saveFiles(recipes, 'NestJS');
  edit(recipes, 'src/main.ts', ['@Module({', controller]);
}

/** Runs the commands of the page, which build the project and start three instances. */
export async function startProject(recipes: Recipes): Promise<void> {
  const [install, ...commands] = blocksOf('NestJS', 'sh').join('').split('\n');
  assert.equal(install, 'npm install pm2'); // done, with exact versions
  const [port] = await freePorts(1);
  const own = `export HOME="$PWD" HOST=127.0.0.1 PORT=${port} NODE_ENV=production
    export npm_config_update_notifier=false`;
  await recipes.run('bash', '-ec', [own, ...commands].join('\n')).catch((error) => {
    assert.fail(`${error.stdout}${error.stderr}`);
  });
}

/** Reloads the instances while their job is due each second. Returns a summary. */
async function underPm2(recipes: Recipes): Promise<string> {
  edit(recipes, 'src/digest.ts', ['*/15', '*']);
  edit(recipes, 'src/digest.ts', [/console\.log.*/, noteRun]);
  save(recipes, 'runs', '');
  save(recipes, 'src/command.ts', command);
  await startProject(recipes);
  const runs = () => recipes.read('runs').split('\n').slice(0, -1).map(Number);
  const runsTwice = async (): Promise<void> => {
    const now = Date.now();
    assert.equal(JSON.parse((await recipes.run(pm2, 'jlist')).stdout).length, 3);
    await until('two more due times have run', () => runs().filter((due) => due > now).length >= 2);
  };
  await runsTwice();
  await recipes.run(pm2, 'reload', 'billing');
  await runsTwice();
  await recipes.run(pm2, 'delete', 'billing');
  assert.doesNotMatch(recipes.read('home/pm2.log'), /SIGKILL/);
  assert.deepEqual(runs(), [...new Set(runs())], 'A due time ran twice');
  const before = runs();
  await recipes.run('bash', '-ec', 'LOCKMESH_DISCOVER=$PWD/.billing-locks node dist/command.js');
  assert.deepEqual(runs(), before, 'A one-off command has run the job');
  return `${runs().length} runs under PM2`;
}

async function inTestingModule(recipes: Recipes): Promise<void> {
  const isClosed = "expect(peer.status().state).toBe('closed');";
  edit(recipes, 'dist/locks.spec.js', ['await module.close();', `$& ${isClosed}`]);
  const vitest = [join(installed, '.bin/vitest'), 'run', '--globals', '--dir=dist'] as const;
  await recipes.run(...vitest, '--testTimeout=30000').catch((error) => {
    assert.fail(`${error.stdout}${error.stderr}`);
  });
}
