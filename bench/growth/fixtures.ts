/** What the rows of the `growth` suite start from. Creating it does not count as their work. */

import assert from 'node:assert/strict';
import { execFile, type PromiseWithChild } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Lock, Peer, PeerOptions, Schedule } from 'lockmesh';
import type { Observer } from 'lockmesh/observer';
import type { HistoryOperation, SimOptions, SimReport, Trace } from 'lockmesh/sim';
import type { Registry } from 'prom-client';
import { until } from '../../test/support/until.ts';
import { freePorts } from '../ports.ts';

interface Modules {
  lockmesh: typeof import('lockmesh');
  'lockmesh/health': typeof import('lockmesh/health');
  'lockmesh/metrics': typeof import('lockmesh/metrics');
  'lockmesh/observer': typeof import('lockmesh/observer');
  'lockmesh/sim': typeof import('lockmesh/sim');
  'prom-client': typeof import('prom-client');
}

export interface Context {
  readonly size: number;
  /** As many names as `size`. */
  readonly names: string[];
  /** An empty directory. */
  readonly directory: string;
  readonly cleanup: AsyncDisposableStack;
  /** The directory of the measured version's package. */
  readonly root: string;
  /** Loads a module of the measured version. */
  load<Id extends keyof Modules>(id: Id): Modules[Id];
}

export interface Mesh extends Context {
  readonly peers: readonly Peer[];
  /** The first of `peers`. */
  readonly peer: Peer;
}

/** All peers share one event loop, so a long turn could outlast the default lease. */
const common = { allowSteal: true, lease: 120_000, logger: false } as const;
const secret = 'only for the benchmark';

/** Peers in single-host mode. */
export function mesh(context: Context, count = 3): Promise<Mesh> {
  const options = Array.from({ length: count }, () => ({ discover: context.directory }));
  return start(context, options, Math.min(count, 3));
}

/** Nine fixed voters on loopback. */
export async function nineVoters(context: Context, replicas: number): Promise<Mesh> {
  const ports = await freePorts(9);
  const voters = Object.fromEntries(ports.map((port) => [`v${port}`, `ws://127.0.0.1:${port}`]));
  const options = ports.map((port) => {
    return { id: `v${port}`, listen: { host: '127.0.0.1', port }, replicas, secret, voters };
  });
  return start(context, options, ports.length);
}

async function start(context: Context, options: PeerOptions[], voterCount: number): Promise<Mesh> {
  const { createPeer } = context.load('lockmesh');
  const peers = await Promise.all(options.map((own) => createPeer({ ...common, ...own })));
  context.cleanup.defer(async () => {
    await Promise.all(peers.map((peer) => peer.close({ drain: 0 })));
  });
  const hasSettled = (peer: Peer): boolean => {
    const { change, state, voters } = peer.status();
    const voting = voters.filter((voter) => voter.state === 'voting');
    return state === 'ready' && change === null && voting.length >= voterCount;
  };
  await until('the mesh has all its voters', () => peers.every(hasSettled), 300_000);
  return { ...context, peers, peer: peers[0] ?? assert.fail('The mesh has no peer') };
}

/** The first peer holds a lock for each name. */
export async function held(context: Context): Promise<Mesh & { readonly locks: Lock[] }> {
  const given = await mesh(context);
  return { ...given, locks: await Promise.all(given.names.map((it) => given.peer.acquire(it))) };
}

/** The first peer has a schedule for each name. `ran` collects the names that have run. */
export function scheduled(given: Mesh): Mesh & { schedules: Schedule[]; ran: Set<string> } {
  const ran = new Set<string>();
  const schedules = given.names.map((name) => {
    return given.peer.schedule(name, '0 0 1 1 *', () => void ran.add(name));
  });
  return { ...given, ran, schedules };
}

/** Like `scheduled`, but each schedule has run once. */
export async function jobs(context: Context): Promise<Mesh> {
  const given = scheduled(await mesh(context));
  await Promise.all(given.schedules.map((schedule) => schedule.run()));
  return given;
}

/** `probe` returns the status code of `/readyz`. */
export function probed(given: Mesh): Mesh & { probe(): number } {
  const handle = given.load('lockmesh/health').healthHandler(given.peer);
  const probe = (): number => {
    let status = 0;
    const writeHead = (code: number): void => {
      status = code;
    };
    // A real response would cost more than the handler.
    const response: unknown = { writeHead, end: () => {} };
    handle({ method: 'GET', url: '/readyz' }, response as ServerResponse);
    return status;
  };
  return { ...given, probe };
}

export async function observed(given: Mesh): Promise<Mesh & { readonly observer: Observer }> {
  const { createObserver } = given.load('lockmesh/observer');
  const observer = await createObserver({ discover: given.directory });
  given.cleanup.defer(() => observer.close());
  return { ...given, observer };
}

export function metered(given: Mesh): Mesh & { readonly registry: Registry } {
  const registry = new (given.load('prom-client').Registry)();
  given.load('lockmesh/metrics').registerMetrics(given.peer, registry);
  return { ...given, registry };
}

/** `update` returns the dashboard's data. A handler caches it, so each request gets a new one. */
export async function served(given: Mesh): Promise<Mesh & { update(): Promise<string> }> {
  const server = createServer((...args) => given.peer.page({ trustLoopback: true })(...args));
  await once(given.cleanup.use(server).listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/?data`;
  return { ...given, update: async () => (await fetch(url)).text() };
}

/** Starts the CLI for the mesh in the directory. The result rejects unless the exit code is 0. */
export function cli(context: Context, ...args: string[]): PromiseWithChild<{ stdout: string }> {
  const { directory, root } = context;
  const program = join(root, 'dist/package/cli.cjs');
  const { NODE_ENV, PATH } = process.env;
  const env = { LOCKMESH_DISCOVER: directory, NODE_ENV, PATH, TMPDIR: directory };
  return promisify(execFile)(process.execPath, [program, ...args], { env, maxBuffer: Infinity });
}

/** Three simulated peers take turns to lock the names, one after the other. */
export function simulate({ load, names }: Context, options: SimOptions = {}): Promise<SimReport> {
  return load('lockmesh/sim').runSim({ nodes: 3, seeds: [1], ...options }, async (sim) => {
    for (const [at, name] of names.entries()) {
      await sim.nodes[at % 3]?.run(({ peer }) => peer.withLock(name, () => {}));
    }
  });
}

/** The trace of `simulate`, which is also written to `file`. */
export async function traced(context: Context): Promise<Context & { file: string; trace: Trace }> {
  const traces: Trace[] = [];
  await simulate(context, { trace: (trace) => void traces.push(trace) });
  const trace = traces[0] ?? assert.fail('The simulation has no trace');
  const file = join(context.directory, 'trace.ndjson');
  writeFileSync(file, context.load('lockmesh/sim').formatTrace(trace));
  return { ...context, file, trace };
}

/** Ten clients take turns on one lock. Each waits during the five grants before its own. */
export function history(context: Context): Context & { operations: HistoryOperation[] } {
  const operations = context.names.flatMap((_, at): HistoryOperation[] => {
    const both = { client: `client ${at % 10}`, names: ['key'], result: 'ok' } as const;
    const grantedAt = 100 + 10 * at;
    return [
      { ...both, op: 'acquire', call: grantedAt - 50, return: grantedAt, token: at + 1 },
      { ...both, op: 'release', call: grantedAt + 5, return: grantedAt + 12 },
    ];
  });
  return { ...context, operations };
}
