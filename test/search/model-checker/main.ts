/**
 * `npm run test:model` searches the named scopes, or all release scopes.
 * It exits with 1 if a search fails.
 */

import { parseArgs } from 'node:util';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { printAndExit, select, selectionFlags } from '../../support/run-cases.ts';
import { loadDiscovery } from './bootstrap/discoveries.ts';
import type { BootstrapScope } from './bootstrap/scope.ts';
import { bootstrapScopes } from './bootstrap/scopes.ts';
import { searchBootstrap } from './bootstrap/search.ts';
import { Cores } from './cores.ts';
import { optionsOf, type Scope } from './scope.ts';
import { largeScopes, releaseScopes } from './scopes.ts';
import { search } from './search.ts';

type AnyScope = Scope | BootstrapScope;

interface Job {
  readonly scopes: readonly AnyScope[];
  readonly statesMax: number;
  /** One word that all threads share: the index of the next scope. */
  readonly next: Int32Array;
}

const defaultScopes: readonly AnyScope[] = [...releaseScopes, ...bootstrapScopes];
const usage = 'Flags: [--list] [--only TEXT]… [--workers 2] [--states 30000000] [SCOPE…]';
const large = `These large scopes run only as SCOPE: ${largeScopes.map(({ name }) => name)}`;

if (isMainThread) main();
else await work(workerData);

function main(): void {
  const { positionals, values } = readFlags();
  if (values.help) printAndExit([usage, large]);
  for (const [flag, value] of Object.entries({ states: values.states, workers: values.workers })) {
    if (!/^[1-9]\d*$/.test(value)) refuse(`--${flag} must be a positive integer, not ${value}`);
  }
  const candidates = positionals.length > 0 ? positionals.map(findScope) : defaultScopes;
  const listed = candidates.map((scope) => ({ name: describeScope(scope), scope }));
  const chosen = select(listed, values, large).map(({ scope }) => scope);
  const families = [...new Set(chosen.map(familyOf))];
  const job: Job = {
    scopes: families.flatMap((family) => chosen.filter((scope) => familyOf(scope) === family)),
    statesMax: Number(values.states),
    next: new Int32Array(new SharedArrayBuffer(4)),
  };
  const resourceLimits = { maxOldGenerationSizeMb: 8_192 };
  for (let count = 0; count < Number(values.workers); count += 1) {
    new Worker(new URL(import.meta.url), { workerData: job, resourceLimits })
      .on('message', (text) => console.log(text))
      .on('exit', (code) => {
        if (code !== 0) process.exitCode = 1;
      });
  }
}

function describeScope(scope: AnyScope): string {
  return 'platform' in scope ? `${scope.name.padEnd(32)} ${scope.description}` : scope.name;
}

function readFlags() {
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        ...selectionFlags,
        states: { type: 'string', default: '30000000' },
        workers: { type: 'string', default: '2' },
      },
    });
  } catch (error) {
    return refuse(`${(error as Error).message}\n${usage}`);
  }
}

async function work({ scopes, statesMax, next }: Job): Promise<void> {
  let family = '';
  let cores = new Cores();
  for (;;) {
    const scope = scopes[Atomics.add(next, 0, 1)];
    if (scope === undefined) return;
    if (familyOf(scope) !== family) cores = new Cores();
    family = familyOf(scope);
    const startedAt = performance.now();
    const { states, failure, path } =
      'platform' in scope
        ? searchBootstrap(scope, await loadDiscovery(), statesMax)
        : search(scope, { cores, statesMax });
    const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1);
    const verdict = failure === null ? 'complete' : `FAILED: ${failure}`;
    const summary = `${scope.name.padEnd(28)} ${states} states, ${seconds} s, ${verdict}`;
    parentPort?.postMessage([summary, ...path].join('\n  '));
    if (failure !== null) process.exitCode = 1;
  }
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

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}
