/**
 * Runs the code of an `@example`, on three real peers or in a scenario.
 */

import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Peer, PeerOptions } from 'lockmesh';
import type { DiscoverObserverOptions, ObserverOptions } from 'lockmesh/observer';
import ts from 'typescript';
import * as vitest from 'vitest';
import * as simFastCheck from '../../src/sim/fast-check.ts';
import * as sim from '../../src/sim/index.ts';
import * as simVitest from '../../src/sim/vitest.ts';
import { freePorts } from '../support/free-ports.ts';
import { root } from '../support/sources.ts';

/** Declares the names that the examples use without declaring. docs/api/README.md explains them. */
export const exampleNames = `
declare const peer: import('lockmesh').Peer;
declare const observer: import('lockmesh/observer').Observer;
declare const sim: import('lockmesh/sim').Sim;
declare function work(options?: { signal?: AbortSignal; fence?: number }): Promise<void>;
`;

/**
 * Modules to load from source. Other imports use the last build, whose matchers would replace those
 * of other test files.
 */
const modules: Readonly<Record<string, unknown>> = {
  'lockmesh/sim': sim,
  'lockmesh/sim/fast-check': simFastCheck,
  'lockmesh/sim/vitest': simVitest,
  vitest,
};
const requirePackage = createRequire(import.meta.url);
const lockmesh: typeof import('lockmesh') = requirePackage('lockmesh');
const observers: typeof import('lockmesh/observer') = requirePackage('lockmesh/observer');
const AsyncFunction = (async () => {}).constructor as FunctionConstructor;

/**
 * Runs code once. A line `console.log(x); // => value` must be reached, and `x` must equal `value`.
 *
 * @param names the variables that the code may use
 */
export async function runCode(code: string, names: object = {}): Promise<void> {
  const unseen = new Set(code.match(/\/\/ =>.*/g));
  const comparing = code.replaceAll(
    /console\.log\((.+)\); (\/\/ => (.+))/g,
    (_line, actual, comment, value) => `compare(${JSON.stringify(comment)}, ${actual}, ${value});`,
  );
  const variables = {
    ...names,
    exports: {},
    require: (name: string) => modules[name] ?? requirePackage(name),
    console: { log() {}, warn() {}, error() {} },
    compare(comment: string, actual: unknown, shown: unknown): void {
      unseen.delete(comment);
      vitest.expect(actual, comment).toEqual(shown);
    },
  };
  const compilerOptions = { module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ES2022 };
  const { outputText } = ts.transpileModule(`${comparing}\nexport {};`, { compilerOptions });
  // In a block, the code may declare its own `peer`.
  const run = new AsyncFunction(...Object.keys(variables), `'use strict'; {\n${outputText}\n}`);
  await run(...Object.values(variables));
  vitest.expect([...unseen], 'results that were not compared').toEqual([]);
}

/** Runs code as a scenario with three nodes. */
export async function runInScenario(code: string): Promise<void> {
  const discovery = code.includes('sim.deployment') ? {} : undefined;
  await sim.runSim({ nodes: 3, discovery }, (scenario) => runCode(code, { sim: scenario }));
}

/** The options of three peers, and how an observer reaches them. */
type Mesh = (
  folder: string,
  ports: readonly number[],
) => { peers: readonly PeerOptions[]; access: ObserverOptions | DiscoverObserverOptions };

/** Single-host mode. Only one peer votes, because the others become voters only after a lease. */
export const inFolder: Mesh = (folder) => {
  const access = { discover: join(folder, 'locks') };
  return { peers: [access, access, access], access };
};

/** All three peers vote. */
export const ofFixedVoters: Mesh = (_folder, ports) => onLoopback(ports);

/** Also copies the certificates into the directory. */
export const withTls: Mesh = (folder, ports) => {
  const copy = (from: string, to = from): Buffer => {
    copyFileSync(join(root, `test/support/certificates/${from}.pem`), join(folder, `${to}.pem`));
    return readFileSync(join(folder, `${to}.pem`));
  };
  return onLoopback(ports, { ca: copy('cert', 'ca'), cert: copy('cert'), key: copy('key') });
};

function onLoopback(ports: readonly number[], tls?: PeerOptions['tls']): ReturnType<Mesh> {
  const [scheme, host] = [tls ? 'wss' : 'ws', '127.0.0.1'];
  const voters = Object.fromEntries(ports.map((port) => [port, `${scheme}://${host}:${port}`]));
  const peers = ports.map((port) => ({ id: `${port}`, voters, tls, listen: { host, port } }));
  return { peers, access: { url: Object.values(voters), tls } };
}

/**
 * Runs code concurrently on all three peers of a new mesh, as on three instances. No peer may warn.
 * `~/.billing-locks` and `/etc/billing` become temporary directories, and 8080 a free port.
 */
export async function runInMesh(code: string, mesh: Mesh): Promise<void> {
  const folder = mkdtempSync('/tmp/lockmesh-');
  const peers: Peer[] = [];
  try {
    const ports = await unusedPorts(6);
    const { peers: options, access } = mesh(folder, ports.slice(3));
    for (const own of options) {
      peers.push(await lockmesh.createPeer({ ...own, allowSteal: true, logger: false }));
    }
    await Promise.all(peers.map((peer) => peer.ready()));
    const warnings: string[] = [];
    const runs = peers.map(async (peer, index) => {
      peer.on('warning', ({ message }) => warnings.push(message));
      const needsObserver = /\bobserver\./.test(code);
      await using observer = needsObserver ? await observers.createObserver(access) : null;
      const local = code
        .replaceAll('~/.billing-locks', join(folder, 'locks'))
        .replaceAll('/etc/billing', folder)
        .replaceAll('8080', String(ports[index]));
      await runCode(local, { peer, observer, work: () => sleep(10) });
    });
    await Promise.all(runs);
    vitest.expect(warnings).toEqual([]);
  } finally {
    await Promise.all(peers.map((peer) => peer.close()));
    rmSync(folder, { recursive: true, force: true });
  }
}

const givenPorts = new Set<number>();

/** Meshes start concurrently, so a free port may already be assigned to another mesh. */
async function unusedPorts(count: number): Promise<readonly number[]> {
  const ports = await freePorts(count);
  if (ports.some((port) => givenPorts.has(port))) return unusedPorts(count);
  for (const port of ports) givenPorts.add(port);
  return ports;
}
