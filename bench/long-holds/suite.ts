/** The `long-holds` suite: many locks that are held for seconds, next to PostgreSQL's locks. */

import assert from 'node:assert/strict';
import { Child } from '../../test/support/child.ts';
import { startPostgres } from '../../test/support/postgres.ts';
import type { Children } from '../children.ts';
import type { LongHoldFlags } from '../flags.ts';
import { freePorts } from '../ports.ts';
import type { Raw } from '../raw.ts';
import type { Stage } from '../stage.ts';
import { type Summary, summarizeRounds, takeRound } from '../steps.ts';
import type { Orders, Setup, System } from './instance.ts';

type Instances = readonly Child<Orders>[];

const holdsPerInstance = 100;

const systems: readonly { readonly name: System; readonly title: string }[] = [
  { name: 'lockmesh', title: 'lockmesh' },
  { name: 'transaction', title: 'transaction advisory locks, 10 connections per instance' },
  { name: 'session', title: 'session advisory locks, one shared connection per instance' },
];

export async function runLongHolds(
  { quick, rounds: roundCount }: LongHoldFlags,
  { children, say }: Stage,
): Promise<Summary> {
  const database = await startPostgres();
  // The server must outlive its clients, and must also stop if the run is interrupted.
  process.once('exit', database.stop);
  const instances = await startInstances(children, database.url);
  const holdMs = quick ? 100 : 2_000;
  // The warm-up opens the connections of the pools.
  for (const { name } of systems) await measure(instances, name, 10);
  const steps = systems.map(({ name }) => ({ name, take: () => measure(instances, name, holdMs) }));
  const rounds: Raw[] = [];
  for (let round = 1; round <= roundCount; round += 1) {
    rounds.push(await takeRound(`long-holds, round ${round} of ${roundCount}`, steps, say));
  }
  const figures = systems.map(({ name, title }) => {
    return { name, title, of: (raw: Raw) => raw[`${name}.totalMs`] ?? null };
  });
  const count = instances.length * holdsPerInstance;
  const heading = `Milliseconds until ${count} concurrent holds of ${holdMs} ms have finished`;
  const { summary, table } = summarizeRounds(heading, figures, rounds);
  say(`\n${table}`);
  return summary;
}

/** Starts three voters. Like the database's clients, they communicate over TCP on loopback. */
async function startInstances(children: Children, databaseUrl: string): Promise<Instances> {
  const ports = await freePorts(3);
  const voters = Object.fromEntries(ports.map((port, at) => [`p${at}`, `ws://127.0.0.1:${port}`]));
  const instances = ports.map((port, at) => {
    const id = `p${at}`;
    const listen = { host: '127.0.0.1', port };
    const options = {
      id,
      listen,
      logger: false,
      secret: 'only for the benchmark',
      voters,
    } as const;
    const child = new Child<Orders>(new URL('./instance.ts', import.meta.url), {
      name: id,
      setup: { databaseUrl, options } satisfies Setup,
      patienceMs: 60_000,
      fail: (error) => assert(child.process.killed, error),
    });
    children.add(child.process);
    return child;
  });
  await Promise.all(instances.map((instance) => instance.dispatch('ready')));
  return instances;
}

/** Each hold has its own key, as each conversation of a chat service has its own lock. */
async function measure(instances: Instances, system: System, holdMs: number): Promise<Raw> {
  const startedMs = performance.now();
  const holds = instances.map((instance, at) => {
    const keys = Array.from({ length: holdsPerInstance }, (_, n) => at * holdsPerInstance + n);
    return instance.dispatch('hold', system, keys, holdMs);
  });
  await Promise.all(holds);
  return { totalMs: performance.now() - startedMs };
}
