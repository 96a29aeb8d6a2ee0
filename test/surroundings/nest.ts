/** The recipe for NestJS runs from the text of docs/frameworks.md, in both module formats. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { freePorts } from '../harness/free-ports.ts';
import {
  blocksOf,
  compilerOptions,
  edit,
  installed,
  save,
  saveFiles,
  serveAndStop,
} from './frameworks.ts';
import { pm2, withPm2 } from './pm2.ts';
import { type Recipes, until } from './recipes.ts';
import { periodMs } from './scheduled-notes.ts';

export const nest: readonly string[] = [
  '@nestjs/common@12.6.3',
  '@nestjs/core@12.6.3',
  '@nestjs/schedule@12.0.2',
];
const packages = [...nest, '@nestjs/platform-express@12.6.3', '@nestjs/testing@12.6.3'];

/** The page leaves controllers to its reader. */
const controller = `
import { Controller, Inject, Post } from '@nestjs/common';
import type { Peer } from 'lockmesh';

@Controller()
class Pay {
  constructor(@Inject(PEER) private readonly peer: Peer) {}
  @Post('pay')
  pay() {
    return this.peer.locks.request('invoice:42', ({ token }) => 'paid with token ' + token);
  }
}

@Module({ controllers: [Pay],`;

/** Each instance notes its calls, and the job notes its runs. A timer may end a little early. */
const notedJob = `
const fire = Math.floor((Date.now() + 100) / ${periodMs});
const note = (type: string) => {
  const line = JSON.stringify({ type, fire, pid: process.pid });
  process.getBuiltinModule('fs').appendFileSync('fires', line + '\\n');
};
note('call');
const job = () => note('run');`;

interface Note {
  readonly type: 'call' | 'run';
  readonly fire: number;
  readonly pid: number;
}

export function inNest(type: 'module' | 'commonjs'): Promise<void> {
  return withPm2(async (recipes) => {
    writeProject(recipes, type);
    console.log(`NestJS as ${type}: ${await underPm2(recipes)}`);
    // NestJS sends the signal to itself again, after its hooks.
    await serveAndStop(recipes, { args: ['dist/main.js'], probe: '/readyz', end: 'SIGTERM' });
    await inTestingModule(recipes);
  }, packages);
}

/** `nest build` is the compiler with the options that `nest new` writes. */
function writeProject(recipes: Recipes, type: string): void {
  const scripts = { build: join(installed, '.bin/tsc') };
  const types = ['node', join(installed, 'vitest/globals')];
  const folders = { rootDir: 'src', outDir: 'dist', types };
  const config = { compilerOptions: { ...compilerOptions, ...folders }, include: ['src'] };
  save(recipes, 'package.json', JSON.stringify({ type, scripts }));
  save(recipes, 'tsconfig.json', JSON.stringify(config));
  saveFiles(recipes, 'NestJS');
  edit(recipes, 'src/main.ts', ['@Module({', controller]);
  edit(recipes, 'src/digest.ts', ['*/15', `*/${periodMs / 1_000}`]);
  edit(recipes, 'src/digest.ts', [/const job = .*/, notedJob]);
  save(recipes, 'fires', '');
}

/** Runs the commands of the page, and reloads the instances. Returns a summary. */
async function underPm2(recipes: Recipes): Promise<string> {
  const [install, ...commands] = blocksOf('NestJS', 'sh').join('').split('\n');
  assert.equal(install, 'npm install pm2'); // done, with exact versions
  const [port] = await freePorts(1);
  const own = `export HOME="$PWD" HOST=127.0.0.1 PORT=${port} npm_config_update_notifier=false`;
  await recipes.run('bash', '-ec', [own, ...commands].join('\n')).catch((error) => {
    assert.fail(`${error.stdout}${error.stderr}`);
  });
  const notes = (type: Note['type']): Note[] => {
    const lines = recipes.read('fires').split('\n').slice(0, -1);
    return lines.map((line): Note => JSON.parse(line)).filter((note) => note.type === type);
  };
  const sharesTwoFires = async (): Promise<void> => {
    const list: { pid: number }[] = JSON.parse((await recipes.run(pm2, 'jlist')).stdout);
    assert.equal(list.length, 3);
    await until('two fires have run that all three instances have called', () => {
      const calls = notes('call').filter((call) => list.some(({ pid }) => pid === call.pid));
      const isShared = ({ fire }: Note) => calls.filter((it) => it.fire === fire).length === 3;
      return notes('run').filter(isShared).length >= 2;
    });
  };
  await sharesTwoFires();
  await recipes.run(pm2, 'reload', 'billing');
  await sharesTwoFires();
  await recipes.run(pm2, 'delete', 'billing');
  assert.doesNotMatch(recipes.read('home/pm2.log'), /SIGKILL/);
  const fires = notes('run').map(({ fire }) => fire);
  assert.deepEqual(fires, [...new Set(fires)], 'A fire ran twice');
  const due = new Set(notes('call').map(({ fire }) => fire)).size;
  return `${fires.length} runs for ${notes('call').length} calls of ${due} fires under PM2`;
}

/** With an endless drain, the test ends only if `module.close()` does not wait for the lock. */
async function inTestingModule(recipes: Recipes): Promise<void> {
  edit(recipes, 'dist/locks.module.js', ['drain: 10_000', 'drain: Infinity']);
  const vitest = [join(installed, '.bin/vitest'), 'run', '--globals', '--dir=dist'] as const;
  await recipes.run(...vitest, '--testTimeout=30000').catch((error) => {
    assert.fail(`${error.stdout}${error.stderr}`);
  });
}
