/**
 * A process of the benchmark: a client of a lock service, or a bare server. It does what the
 * conductor asks of it, and ends with it.
 */

import { takeOrders } from '../test/support/parent.ts';
import type { AnswerOf, CallName, OrderOf, Outcome, WorkerOrders } from './calls.ts';
import { takeRole } from './clients/connect.ts';
import type { Held, LockClient } from './clients/lock-client.ts';
import type { ProcessSetup } from './clients/setup.ts';
import { clockMs } from './clock.ts';
import { runContenders, runInFlight, runSequential } from './loops.ts';
import { runBlocking, runPaced } from './service/loops.ts';

type Handlers = {
  readonly [Name in CallName]: (order: OrderOf<Name>) => Promise<AnswerOf<Name>>;
};

const setup: ProcessSetup = JSON.parse(process.argv[2] ?? '');
const role = await takeRole(setup);
const held: Held[] = [];

const handlers: Handlers = {
  sequential: (order) => runSequential(client(), order),
  inFlight: (order) => runInFlight(client(), order),
  paced: (order) => runPaced(client(), order),
  block: runBlocking,
  relay: (order) => {
    if (role.role === 'relay') return role.relay.open(order);
    throw new Error('This process is not a relay');
  },
  contend: (order) => runContenders(client(), order),
  take: async ({ key }) => {
    held.push(await client().acquire(key));
    return clockMs();
  },
  join: async () => {
    await client().join?.();
    return null;
  },
  place: async () => client().place?.() ?? { voters: 0, isSettled: false },
  cpu: async () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6;
  },
  close: async () => {
    await Promise.all(held.splice(0).map((lock) => lock.release()));
    if (role.role === 'client') await role.client.close();
    setImmediate(() => process.exit());
    return null;
  },
};

takeOrders({ port: () => (role.role === 'server' ? role.port : 0), call } satisfies WorkerOrders);

function client(): LockClient {
  if (role.role === 'client') return role.client;
  throw new Error('A server cannot take locks');
}

async function call(name: CallName, order: unknown): Promise<Outcome> {
  try {
    const handler = handlers[name] as (order: unknown) => Promise<unknown>;
    return { type: 'answer', answer: await handler(order) };
  } catch (error) {
    const reason = error instanceof Error ? (error.stack ?? error.message) : String(error);
    return { type: 'failed', reason };
  }
}
