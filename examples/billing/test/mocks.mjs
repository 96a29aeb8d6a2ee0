// The only two mocks. Each passes its calls to `sim.request`, which adds latency and faults.

import { readFileSync } from 'node:fs';
import Database from 'libsql';
import pg from 'pg';

const schema = readFileSync(new URL('../schema.sql', import.meta.url), 'utf8');

/** Replaces PostgreSQL with an SQLite database in memory. Calls `onQuery` after each query. */
export function mockDatabase(sim, onQuery) {
  const database = new Database(':memory:');
  database.exec(schema);
  const statements = new Map();
  function execute(sql, values = []) {
    // SQLite runs one statement at a time, so it needs no row locks.
    const text = sql.replace(/\$\d+/g, '?').replace('for update', '');
    if (!statements.has(text)) statements.set(text, database.prepare(text));
    return statements.get(text).all(values);
  }
  pg.Pool.prototype.connect = async function () {
    const query = (sql, values) => {
      const label = sql.trim().replace(/\$(\d+)/g, (_, number) => values[number - 1]);
      return sim.request(() => {
        const rows = execute(sql, values);
        onQuery?.(sql, this);
        return { rows };
      }, label);
    };
    return { query, release() {} };
  };
  return execute;
}

/** Replaces the payment gateway, which sometimes fails after it has made a charge. */
export function mockGateway(sim) {
  const charges = new Map();
  async function respond({ body, headers }) {
    if (body) charges.set(headers['Idempotency-Key'] ?? charges.size, JSON.parse(body));
    await sim.sleep(200);
    return Response.json({ amount: 5 }, { status: Math.random() < 0.1 ? 502 : 200 });
  }
  globalThis.fetch = (url, init) => sim.request(() => respond(init), `fetch ${url}`);
  return charges;
}
