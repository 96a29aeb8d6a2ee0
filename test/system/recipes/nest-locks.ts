/**
 * Runs the recipe for `@nestjs/locks` with the real package: its contract suite, and then three
 * instances through a pause, a kill and a deploy.
 *
 * If the registry lacks the package, the test is skipped. `NEST_LOCKS=TARBALL` installs a copy.
 */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { TestContext } from 'vitest';
import { freePorts } from '../../support/free-ports.ts';
import { until } from '../../support/until.ts';
import { edit, installed, save, saveFiles, start } from './frameworks.ts';
import { nestPackages, writeProject } from './nest.ts';
import { contract, faultSignals, type Note, providers } from './nest-locks-programs.ts';
import { libraryExample, Recipes, terminate } from './recipes.ts';

const nestLocks = process.env.NEST_LOCKS ?? '@nestjs/locks@1.0.1';
const server = { args: ['dist/main.js'], env: { NODE_ENV: 'production' }, probe: '/joined' };

/** Longer than the default lease, and shorter than Nest's default `ttl`. */
const pauseMs = 12_000;

export async function withNestLocks({ skip }: TestContext): Promise<void> {
  const packages = [...nestPackages, '@nestjs/schedule@12.0.2', nestLocks];
  await Recipes.use(packages, async (recipes) => {
    await buildProject(recipes);
    await runThroughFaults(recipes);
    checkNotes(notesOf(recipes));
    await recipes.run(process.execPath, 'dist/contract.js');
  }).catch((error) => {
    if (!/ 404 .*'@nestjs\/locks@/.test(error.stderr)) throw error;
    skip(`the registry lacks ${nestLocks}. Set NEST_LOCKS to its tarball`);
  });
}

/** Follows the manual's steps, and adds providers that use the locks. */
async function buildProject(recipes: Recipes): Promise<void> {
  writeProject(recipes, 'module');
  saveFiles(recipes, 'NestJS'); // removes the added controller
  saveFiles(recipes, 'NestJS with `@nestjs/locks`');
  save(recipes, 'src/nest-locks.ts', libraryExample('nest-locks.ts'));
  save(recipes, 'src/providers.ts', providers);
  save(recipes, 'src/contract.ts', contract);
  save(recipes, 'notes', '');
  const imports = `import { LockStoreModule } from './lock-store.module.js';
    import { providers } from './providers.js';`;
  edit(recipes, 'src/main.ts', [/import \{ Digest.*/, imports]);
  edit(recipes, 'src/main.ts', ['], providers: [Digest]', ', LockStoreModule], providers']);
  edit(recipes, 'src/main.ts', [/.*app\.get\(Digest\).*/, '']);
  edit(recipes, 'src/main.ts', [/.*peer\.close\(.*/, '']);
  await recipes.run(join(installed, '.bin/tsc')).catch(({ stdout }) => assert.fail(stdout));
}

async function runThroughFaults(recipes: Recipes): Promise<void> {
  const instances = new Set<ChildProcess>();
  const addInstance = async (): Promise<void> => {
    const [port = 0] = await freePorts(1);
    instances.add((await start(recipes, server, port)).child);
  };
  const signalLeader = (signal: NodeJS.Signals): ChildProcess => {
    const { pid } = notesOf(recipes).findLast(isLeading) ?? assert.fail();
    const leader = [...instances].find((it) => it.pid === pid) ?? assert.fail();
    leader.kill(signal);
    return leader;
  };

  // The first instance takes every lock, so the pause affects all of them.
  await addInstance();
  await untilAllWork(recipes, 'a cold start');
  await addInstance();
  await addInstance();
  await untilThreeVote(recipes, instances);
  const paused = signalLeader(faultSignals.pause);
  await Promise.all([sleep(pauseMs), untilAllWork(recipes, 'a pause', paused)]);
  paused.kill('SIGCONT');
  await untilThreeVote(recipes, instances);

  const killed = signalLeader(faultSignals.kill);
  instances.delete(killed);
  await Promise.all([addInstance(), untilAllWork(recipes, 'a kill', killed)]);

  for (const old of [...instances]) {
    await addInstance();
    await terminate(old);
    instances.delete(old);
    await untilAllWork(recipes, 'a graceful shutdown', old);
  }
  await Promise.all([...instances].map(terminate));
}

function notesOf(recipes: Recipes): Note[] {
  const lines = recipes.read('notes').split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line));
}

function isLeading({ key, type }: Note): boolean {
  return type === 'acquired' && key === 'leader';
}

/** Waits until each job runs and each lock is held, on an instance other than `absent`. */
async function untilAllWork(recipes: Recipes, event: string, absent?: ChildProcess): Promise<void> {
  const since = Date.now();
  const expected = ['held leader', 'held report', 'began owned', 'began serial', 'began both'];
  await until(`all jobs and locks work after ${event}`, () => {
    const notes = notesOf(recipes).filter(({ at, pid }) => at > since && pid !== absent?.pid);
    return expected.every((it) => notes.some(({ key, type }) => `${type} ${key}` === it));
  });
  console.log(`      all jobs and locks work ${Date.now() - since} ms after ${event}`);
}

function untilThreeVote(recipes: Recipes, instances: ReadonlySet<ChildProcess>): Promise<void> {
  const since = Date.now();
  return until('each instance sees three voters', () => {
    const notes = notesOf(recipes).filter(({ at, type }) => at > since && type === 'settled');
    return [...instances].every(({ pid }) => notes.some((note) => note.pid === pid));
  });
}

function checkNotes(notes: readonly Note[]): void {
  const ofType = (type: Note['type']) => notes.filter((note) => note.type === type);

  for (const held of ofType('held')) {
    const next = ofType('acquired').find(({ key, token }) => {
      return key === held.key && token > held.token;
    });
    const both = JSON.stringify([held, next]);
    assert(next === undefined || held.at <= next.at, `A lock had two holders: ${both}`);
  }

  for (const [key, grants] of Map.groupBy(ofType('acquired'), (note) => note.key)) {
    const tokens = grants.map(({ token }) => token);
    const rising = [...new Set(tokens)].toSorted((a, b) => a - b);
    assert.deepEqual(tokens, rising, `The tokens of ${key} did not rise`);
    assert(new Set(grants.map(({ pid }) => pid)).size >= 3, `${key} had fewer than three holders`);
  }

  for (const job of ['serial', 'both']) checkRuns(notes, job);

  const warnings = ofType('warning').map(({ key }) => key);
  assert(!warnings.includes('ignored-signal'), 'A shutdown left a lock to its lease');
  const errors = new Set(ofType('rejected').map(({ key }) => key));
  assert(errors.has('RangeError'), "The store did not reject Nest's default ttl");
}

/** A run must finish with its lock before the next one begins, unless a fault hits its process. */
function checkRuns(notes: readonly Note[], job: string): void {
  let running: Note | null = null;
  for (const note of notes) {
    const ends = note.type === 'fault' || (note.type === 'finished' && note.key === job);
    if (ends && note.pid === running?.pid) running = null;
    if (note.type !== 'began' || note.key !== job) continue;
    assert.equal(running, null, `Two runs overlapped: ${JSON.stringify([running, note])}`);
    running = note;
  }
  assert.equal(running, null, `A shutdown interrupted ${job}`);
}
