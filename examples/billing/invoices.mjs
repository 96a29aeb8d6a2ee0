import { setTimeout as sleep } from 'node:timers/promises';
import PQueue from 'p-queue';
import { db } from './db.mjs';
import { charge, feeOf } from './gateway.mjs';

/** The nightly job. A retry produces the same IDs, so no account is billed twice. */
export async function createInvoices({ due, signal }) {
  for (const { id: account } of await db.selectFrom('accounts').select('id').execute()) {
    signal.throwIfAborted();
    const id = `${due.toISOString()}:${account}`;
    const insert = db.insertInto('invoices').values({ id, account, amount: await feeOf(account) });
    await insert.onConflict((conflict) => conflict.doNothing()).execute();
  }
}

/** The worker. Only one may run, because the gateway limits the rate of charges. */
export async function collectInvoices({ signal }) {
  const queue = new PQueue({ interval: 200, intervalCap: 2 });
  async function collect(invoice) {
    await charge(invoice, signal);
    await db.updateTable('invoices').set({ state: 'paid' }).where('id', '=', invoice.id).execute();
  }
  while (!signal.aborted) {
    const open = await db.selectFrom('invoices').selectAll().where('state', '=', 'open').execute();
    await queue.addAll(open.map((invoice) => () => collect(invoice)));
    await sleep(1_000, undefined, { signal });
  }
}
