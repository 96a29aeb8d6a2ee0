/**
 * `npm run search -- model` searches the named scopes, or else all release scopes and the scopes of
 * the mutants. It exits with 1 if a search fails or a mutant survives.
 */

import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { printAndExit, refuse, select, selectionFlags } from '../../support/run-cases.ts';
import { type Mutant, mutantNamed, mutants } from '../mutation/mutants.ts';
import { mutate } from '../mutation/mutate.ts';
import { loadDiscovery } from './bootstrap/discoveries.ts';
import { bootstrapMutants } from './bootstrap/mutants.ts';
import type { BootstrapScope } from './bootstrap/scope.ts';
import { bootstrapScopes } from './bootstrap/scopes.ts';
import { searchBootstrap } from './bootstrap/search.ts';
import { Cores, loadNode } from './cores.ts';
import { mutants as coreMutants } from './mutants.ts';
import { optionsOf, type Scope } from './scope.ts';
import { largeScopes, releaseScopes } from './scopes.ts';
import { search } from './search.ts';
import type { Result } from './traverse.ts';

type AnyScope = Scope | BootstrapScope;

interface Task {
  readonly name: string;
  readonly scope: AnyScope;
  readonly mutant?: Mutant | undefined;
  /** If present, the search must find a violation whose message contains this. */
  readonly violation?: string;
}

interface Job {
  readonly tasks: readonly Task[];
  readonly statesMax: number;
  /** One word that all threads share: the index of the next task. */
  readonly next: Int32Array;
}

const defaultScopes: readonly AnyScope[] = [...releaseScopes, ...bootstrapScopes];
const usage = `\
Usage: npm run search -- model [--list] [--only TEXT]… [--states N] [--with MUTANT] [SCOPE…]`;
const large = `These large scopes run only as SCOPE: ${largeScopes.map(({ name }) => name)}`;

if (isMainThread) main();
else await work(workerData);

function main(): void {
  const { positionals, values } = readFlags();
  if (values.help) printAndExit([usage, large]);
  if (!/^[1-9]\d*$/.test(values.states)) {
    refuse(`--states must be a positive integer, not ${values.states}`);
  }
  const mutant = values.with === undefined ? undefined : findMutant(values.with);
  const scopes = positionals.length > 0 ? positionals.map(findScope) : defaultScopes;
  const families = Map.groupBy(scopes, familyOf).values();
  const tasks = [...families].flat().map((scope): Task => ({ name: scope.name, scope, mutant }));
  if (positionals.length === 0 && mutant === undefined) tasks.push(...mutantTasks());
  const listed = tasks.map((task) => ({ name: describeTask(task), task }));
  const job: Job = {
    tasks: select(listed, values, large).map(({ task }) => task),
    statesMax: Number(values.states),
    next: new Int32Array(new SharedArrayBuffer(4)),
  };
  const resourceLimits = { maxOldGenerationSizeMb: 8_192 };
  // A thread can need several gigabytes, so more cores get no more threads.
  for (let count = 0; count < Math.min(2, availableParallelism()); count += 1) {
    new Worker(new URL(import.meta.url), { workerData: job, resourceLimits })
      .on('message', (text) => console.log(text))
      .on('exit', (code) => {
        if (code !== 0) process.exitCode = 1;
      });
  }
}

/** A scope that exists only for a mutant must also pass without it. */
function mutantTasks(): readonly Task[] {
  return [
    ...bootstrapMutants.map(({ name, mutant, scope }) => {
      return { name: `with mutant ${name}`, scope, mutant, violation: '' };
    }),
    ...coreMutants.flatMap(({ name, scope, failure }) => [
      ...(defaultScopes.includes(scope) ? [] : [{ name: `without mutant ${name}`, scope }]),
      { name: `with mutant ${name}`, scope, mutant: mutantNamed(name), violation: failure },
    ]),
  ];
}

function describeTask({ name, scope, violation }: Task): string {
  const isDescribed = 'platform' in scope && violation === undefined;
  return isDescribed ? `${name.padEnd(32)} ${scope.description}` : name;
}

function readFlags() {
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        ...selectionFlags,
        states: { type: 'string', default: '30000000' },
        with: { type: 'string' },
      },
    });
  } catch (error) {
    return refuse(`${(error as Error).message}\n${usage}`);
  }
}

async function work({ tasks, statesMax, next }: Job): Promise<void> {
  let family = '';
  let cores = new Cores();
  const searchScope = async ({ scope, mutant }: Task): Promise<Result> => {
    const changes = mutant && mutate(mutant);
    if ('platform' in scope) return searchBootstrap(scope, await loadDiscovery(changes), statesMax);
    if (changes) return search(scope, { cores: new Cores(await loadNode(changes)), statesMax });
    if (familyOf(scope) !== family) cores = new Cores();
    family = familyOf(scope);
    return search(scope, { cores, statesMax });
  };
  for (;;) {
    const task = tasks[Atomics.add(next, 0, 1)];
    if (task === undefined) return;
    const startedAt = performance.now();
    const result = await searchScope(task).catch(unplayable);
    const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1);
    const { failure, path, states } = result;
    const hasPassed = isExpected(result, task);
    const verdict = `${hasPassed ? 'ok' : 'FAILED'}: ${failure ?? 'no violation'}`;
    const summary = `${task.name.padEnd(46)} ${states} states, ${seconds} s, ${verdict}`;
    parentPort?.postMessage([summary, ...(hasPassed ? [] : path)].join('\n  '));
    if (!hasPassed) process.exitCode = 1;
  }
}

/** Only a violation has a path. A missed goal or an incomplete search kills no mutant. */
function isExpected({ failure, path }: Result, { violation }: Task): boolean {
  if (violation === undefined) return failure === null;
  return path.length > 0 && failure !== null && failure.includes(violation);
}

/** A mutant or a change to the protocol can make a prelude impossible. */
function unplayable(error: unknown): Result {
  if (!(error instanceof RangeError)) throw error;
  return { states: 0, failure: error.message, path: [] };
}

/** The scopes of a family differ only in their faults, so they share many states of cores. */
function familyOf(scope: AnyScope): string {
  if ('platform' in scope) return 'bootstrap';
  return JSON.stringify([optionsOf(scope, 0), scope.claims]);
}

function findScope(name: string): AnyScope {
  const scopes = [...defaultScopes, ...largeScopes];
  const names = scopes.map((scope) => scope.name);
  return scopes[names.indexOf(name)] ?? refuse(`Unknown scope ${name}. Use: ${names.join(', ')}`);
}

function findMutant(name: string): Mutant {
  return mutants.find((mutant) => mutant.name === name) ?? refuse(`No mutant is named ${name}`);
}
