/**
 * The snippets for schedulers run from the text of the manual, with the real schedulers and a
 * faster schedule. Three processes with `discover` are all replaced. Then a winner is killed.
 */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { compileFolder } from './frameworks.ts';
import { codeInRow, snippet } from './libraries/service.ts';
import { nest } from './nest.ts';
import { Recipes, terminate, until } from './recipes.ts';
import { judge, type Note, notesFile, ofType, periodMs, schedulers } from './scheduled-notes.ts';

const packages = [
  ...nest,
  '@types/node-schedule@2.1.8',
  'cron@4.4.2',
  'croner@11.2.0',
  'node-cron@4.6.0',
  'node-schedule@2.1.2',
];

/** What the page leaves to its reader. scheduled-instance.ts provides the global names. */
const files = {
  'names.d.ts': `
declare const peer: import('lockmesh').Peer;
declare function work(): Promise<void>;
declare function refreshToken(signal: AbortSignal): Promise<string>;`,
  'locks.module.ts': `
import { Global, Module } from '@nestjs/common';
export const PEER = Symbol('peer');
@Global()
@Module({ providers: [{ provide: PEER, useValue: peer }], exports: [PEER] })
export class LocksModule {}`,
  'main.ts': `
import './node-cron.js';
import './node-schedule.js';
import './cron.js';
import './croner.js';
import './setInterval.js';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ScheduleModule } from '@nestjs/schedule';
import { LocksModule } from './locks.module.js';
import { Digest } from './nestjsschedule.js';
export { accessToken } from './token.js';
@Module({ imports: [LocksModule, ScheduleModule.forRoot()], providers: [Digest] })
class AppModule {}
export const app = await NestFactory.createApplicationContext(AppModule, { logger: ['error'] });`,
};

export function withSchedulers(): Promise<void> {
  return Recipes.use(packages, async (recipes) => {
    writeProgram(recipes);
    await compileFolder(recipes);
    const service = new Service(recipes);
    await Promise.all(['a', 'b', 'c'].map((name) => service.start(name)));
    await service.hasThreeVoters();
    // Two updates start the new instance first. The last one leaves only two for a moment.
    await service.start('d');
    await service.stop('a');
    await service.start('e');
    await service.stop('b');
    await service.stop('c');
    await service.start('f');
    await service.hasThreeVoters();
    await service.crashWinner();
    await service.stop(...service.running);
    console.log(judge(service.notes).join('\n'));
  });
}

/** A row of the table of schedulers, as a module with a job of its own. */
function moduleOfRow(title: string, job: string): string {
  const [start = '', stop] = codeInRow('jobs.md', title);
  return `import { ${/(?:new )?(\w+)/.exec(start)?.[1]} } from '${title}';
${snippet('jobs.md', '### Other schedulers').replace("'backup'", `'${job}'`)}
const scheduled = ${start};
process.once('SIGTERM', () => scheduled${stop});`;
}

function writeProgram(recipes: Recipes): void {
  const blocks = {
    'node-cron': snippet('jobs.md', '### node-cron'),
    '@nestjs/schedule': snippet('frameworks.md', '### @nestjs/schedule'),
    setInterval: snippet('jobs.md', '### setInterval'),
    token: snippet('jobs.md', '## Work that is done once'),
  };
  const rows = schedulers
    .filter(({ title }) => !(title in blocks))
    .map(({ job, title }) => [title, moduleOfRow(title, job)] as const);
  for (const [title, code] of [...Object.entries(blocks), ...rows]) {
    const faster = code
      .replace("console.log('sends the digest')", 'work()')
      .replace(/'(0 3|\*\/15)[ *]+'/, `'*/${periodMs / 1_000} * * * * *'`)
      .replace('interval = 60_000', `interval = ${periodMs}`);
    recipes.write(`${title.replaceAll(/[^\w-]/g, '')}.ts`, faster);
  }
  for (const [file, text] of Object.entries(files)) recipes.write(file, text);
  recipes.write(notesFile, '');
}

class Service {
  readonly #recipes: Recipes;
  readonly #processes = new Map<string, ChildProcess>();

  constructor(recipes: Recipes) {
    this.#recipes = recipes;
  }

  get running(): string[] {
    return [...this.#processes.keys()];
  }

  get notes(): Note[] {
    const lines = this.#recipes.read(notesFile).split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line));
  }

  async start(name: string): Promise<void> {
    const program = fileURLToPath(new URL('./scheduled-instance.js', import.meta.url));
    const child = this.#recipes.start([program, name]);
    child.stdout?.pipe(process.stdout);
    this.#processes.set(name, child);
    await until(`${name} has started`, () => this.#votersOf(name) > 0);
  }

  /**
   * Sends SIGTERM while the calls of a fire are under way. node-schedule misses a `cancel()` in the
   * last millisecond before a fire, so the signal comes a little later.
   */
  async stop(...names: readonly string[]): Promise<void> {
    await sleep(periodMs - (Date.now() % periodMs) + 10);
    const ends = names.map((name) => terminate(this.#processes.get(name) ?? assert.fail()));
    await Promise.all(ends).catch((error) => {
      assert.fail(`${names}: ${error}. ${JSON.stringify(ofType(this.notes, 'error'))}`);
    });
    for (const name of names) this.#processes.delete(name);
  }

  hasThreeVoters(): Promise<void> {
    return until('three voters vote', () => this.running.every((it) => this.#votersOf(it) === 3));
  }

  /** Resolves when each job has run a later fire. */
  async crashWinner(): Promise<void> {
    this.#recipes.write('crash', '');
    await until('a winner crashes', () => ofType(this.notes, 'crash').length > 0);
    const { fire, instance } = ofType(this.notes, 'crash')[0] ?? assert.fail();
    this.#processes.delete(instance);
    await until('all jobs run again', () => {
      const later = ofType(this.notes, 'run').filter((run) => run.fire > fire);
      return new Set(later.map(({ job }) => job)).size === schedulers.length + 1;
    });
  }

  #votersOf(name: string): number {
    return ofType(this.notes, 'voters').findLast(({ instance }) => instance === name)?.count ?? 0;
  }
}
