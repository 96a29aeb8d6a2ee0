// Three instances take payments around 03:00, while the nightly job and the worker run.

import assert from 'node:assert/strict';
import { swarm } from 'lockmesh/sim';
import { mockDatabase, mockGateway } from './mocks.mjs';

export const options = {
  seeds: 10,
  twice: true,
  peer: { lease: 1_000 },
  startTime: new Date('2026-01-01T02:59:55Z'),
  faults: swarm({ for: 20_000, requests: true }),
};

const accounts = ['a1', 'a2', 'a3', 'a4', 'a5', 'a6'];

export async function scenario(sim) {
  const accepted = [];
  const overdrafts = [];
  const collectors = new Set();
  const charges = mockGateway(sim);
  const query = mockDatabase(sim, (sql, pool) => {
    if (sql.includes('from "invoices"')) collectors.add(pool);
    if (!sql.includes('into payments')) return;
    for (const { id, balance } of query('select * from balances where balance < 0')) {
      sim.log(`the balance of ${id} is ${balance}`);
      overdrafts.push(id);
    }
  });
  for (const id of accounts) query('insert into accounts (id, deposit) values ($1, 100)', [id]);

  for (const node of sim.nodes) {
    void node.run(async ({ load, signal, sleep }) => {
      const { app } = await load(new URL('../app.mjs', import.meta.url));
      while (sim.now < 20_000 && !signal.aborted) {
        const [payer, payee] = sim.random.shuffled(['a1', 'a2']);
        const body = { payer, payee, amount: 100 };
        const response = await app.inject({ method: 'POST', url: '/payments', body });
        assert.notEqual(response.statusCode, 500, response.body);
        if (response.statusCode === 201) accepted.push(response.json().id);
        await sleep(500 - (Date.now() % 500)); // in step, so that requests compete
      }
    });
  }

  await sim.sleep(20_000);
  sim.heal();
  const paid = () => query("select distinct account from invoices where state = 'paid'").length;
  while (paid() < accounts.length) await sim.sleep(1_000);
  await sim.sleep(5_000);
  collectors.clear();
  await sim.sleep(2_000);

  const stored = new Set(query('select id from payments').map(({ id }) => id));
  assert.equal(overdrafts.length, 0, 'An account was overdrawn');
  assert(
    accepted.every((id) => stored.has(id)),
    'An accepted payment is missing',
  );
  assert.equal(query('select id from invoices').length, accounts.length, 'A fee was billed twice');
  assert.equal(charges.size, accounts.length, 'An invoice was charged twice');
  assert.equal(collectors.size, 1, 'Exactly one worker must be running');
  sim.sometimes('many payments are accepted', accepted.length > 20);
}
