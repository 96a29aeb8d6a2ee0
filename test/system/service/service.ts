/**
 * One instance of a payment service. Fastify handles HTTP requests, and the peer listens on a
 * separate port. Run one instance per voter, each with its own `ID` and ports.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { fastify } from 'fastify';
import { createPeer, type Lock } from 'lockmesh';
import { type Payment, Store } from './store.ts';

const { DATABASE = 'service.db', ID = 'a', SECRET, VOTERS } = process.env;
const { PORT = '3000', LOCKS_PORT = '7400' } = process.env;
const store = new Store(DATABASE, ID);
const app = fastify({ requestIdHeader: 'x-request-id' });
const peer = await createPeer({
  id: ID,
  listen: { host: '127.0.0.1', port: Number(LOCKS_PORT) },
  voters: VOTERS === undefined ? undefined : JSON.parse(VOTERS),
  secret: SECRET,
});

// A client that gets no response retries the same payment, possibly on a different instance.
app.post<{ Params: { id: string }; Body: Payment }>('/invoices/:id/pay', async (request) => {
  const { id } = request.params;
  const payment = request.body;
  async function pay({ signal, token }: Lock): Promise<{ paid: number }> {
    const { paid } = store.invoice(id);
    if (store.hasPayment(payment.id)) return { paid };
    await charge(payment, signal);
    const total = paid + payment.cents;
    store.pay(payment, { invoice: id, total, request: request.id, token });
    return { paid: total };
  }
  return await peer.withLock(`invoice:${id}`, pay, { timeout: 5_000 });
});

app.get<{ Params: { id: string } }>('/invoices/:id', async ({ params }) =>
  store.invoice(params.id),
);

app.get('/health', async (_request, reply) => {
  const { state } = peer.status();
  reply.code(state === 'ready' ? 200 : 503);
  return { state, leader: election.current?.peer ?? null, revenue: store.revenue() };
});

// Every second, one of the instances writes a report.
peer.schedule('report', '* * * * * *', ({ due }) => store.report(`report@${due.getTime()}`));

// One of the instances keeps the revenue up to date.
const election = peer.elect('revenue');
void election.run(async ({ signal, token }) => {
  store.noteLeader('leads', token);
  while (!signal.aborted) {
    store.updateRevenue(token);
    await sleep(100, undefined, { signal }).catch(() => {});
  }
  store.noteLeader('stops', token);
});

// Shutdown order matters: in-flight requests still need locks, and running jobs need the store.
let isStopping = false;
process.once('SIGTERM', async () => {
  isStopping = true;
  await app.close();
  await peer.close({ drain: 10_000 });
  store.close();
});
// The server does not close until all of its connections have closed, including idle ones.
app.addHook('onSend', async (_request, reply) => {
  if (isStopping) reply.header('connection', 'close');
});
await app.listen({ host: '127.0.0.1', port: Number(PORT) });

/** A stand-in for the payment provider. A real one would use the ID as an idempotency key. */
async function charge(_payment: Payment, signal: AbortSignal): Promise<void> {
  await sleep(5, undefined, { signal });
}
