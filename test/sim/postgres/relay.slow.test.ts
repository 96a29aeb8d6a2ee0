/** Simulated processes use a real PostgreSQL server through their own driver. */

import nodeConsole from 'node:console';
import pg from 'pg';
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { startPostgres } from '../../support/postgres.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { errorOf } from '../../support/waiting.ts';

const server = await startPostgres();
const db = new pg.Client(server.url);
await db.connect();
afterAll(() => db.end().finally(server.stop));

afterEach(async () => {
  const sessions = await db.query(
    "select from pg_stat_activity where backend_type = 'client backend'",
  );
  expect(sessions.rows).toHaveLength(1);
});

const add = (amount, id = 1) => `update account set balance = balance + ${amount} where id = ${id}`;
const total = async () => Number((await db.query('select sum(balance) from account')).rows[0].sum);

function simulate(scenario) {
  return runSim({ twice: true }, async (sim) => {
    const create = 'create table account as select generate_series(1, 2) as id, 0 as balance';
    await sim.real(() => db.query(`drop table if exists account; ${create}`));
    sim.postgres(db);
    await scenario(sim, ...sim.nodes);
  });
}

async function execute(...statements) {
  const client = new pg.Client(server.url);
  await client.connect();
  for (const sql of statements) {
    await client.query(sql);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

test('a row lock waits in virtual time, until a crash rolls its holder back', () =>
  simulate(async (sim, a, b) => {
    await a.run(() => execute('begin', add(100)));
    const adding = b.run(() => execute(add(1)));
    expect(await Promise.race([adding, sim.sleep(60_000).then(() => 'waits')])).toBe('waits');
    a.crash();
    await adding;
    expect(await sim.real(total)).toBe(1);
  }));

test('a slow statement, and one that is read in parts, take no virtual time', () =>
  simulate(async (sim, a) => {
    const start = sim.now;
    await a.run(() => execute('select pg_sleep(0.5)', { text: 'table account', rows: 1 }));
    expect(sim.now - start).toBeLessThan(400);
  }));

test('the server resolves a deadlock', () =>
  simulate(async (sim, a, b) => {
    const transfer = (first, second) =>
      execute('begin', add(1, first), add(1, second), 'commit').catch(({ code }) => code);
    const results = await Promise.all([a.run(() => transfer(1, 2)), b.run(() => transfer(2, 1))]);
    expect([results.sort(), await sim.real(total)]).toEqual([['40P01', undefined], 2]);
  }));

/** Sends a statement from all nodes at the same moment, once with each id from 11 to 20. */
function race(sim, sql) {
  const start = sim.now;
  async function program() {
    const pool = new pg.Pool({ connectionString: server.url });
    for (let id = 11; id <= 20; id++) {
      await sim.sleep(start + id * 100 - sim.now);
      await pool.query(sql, [id]);
    }
  }
  return Promise.all(sim.nodes.map((node) => node.run(program)));
}

const open = `insert into account select $1::int, 1
  where not exists (select from account where id = $1)`;

test.each([
  ['an insert', open],
  ['a function call', 'select open($1)'],
  ['a function call with a space', 'select open ($1)'],
])('single statements overlap: %s', (_name, sql) =>
  simulate(async (sim) => {
    const create = `create or replace function open(int) returns void language sql as '${open}'`;
    await sim.real(() => db.query(create));
    await race(sim, sql);
    expect(await sim.real(total)).toBeGreaterThan(10);
  }),
);

test('overlapping updates of one row all commit, in a repeatable order', async () => {
  const warn = vi.spyOn(nodeConsole, 'warn');
  await simulate(async (sim) => {
    await race(sim, add('sign($1::int)'));
    expect(await sim.real(total)).toBe(30);
  });
  expect(warn).not.toHaveBeenCalled();
});

test('sim.real() never waits for the row of a single statement', () =>
  simulate(async (sim, a) => {
    void a.run(() => execute({ text: add('$1'), values: [1] }));
    while ((await sim.real(() => db.query(add(0)).then(total))) === 0) await sim.sleep(0.2);
  }));

test('a single statement that fails reports its error', () =>
  simulate(async (_sim, a) => {
    const divide = () => errorOf(execute({ text: add('$1 / balance'), values: [1] }));
    expect(await a.run(divide)).toMatchObject({ code: '22012' });
  }));

test('a single statement returns no row while its commit waits for a lock', () =>
  simulate(async (sim, a, b) => {
    await sim.real(() => db.query('alter table account add unique (id) initially deferred'));
    await a.run(() => execute('begin', 'insert into account values (3, 1)'));
    const inserting = b.run(async () => {
      const client = new pg.Client(server.url);
      await client.connect();
      const query = new pg.Query('insert into account values ($1, 2) returning id', [3]);
      await new Promise((resolve) => client.query(query).on('row', resolve));
    });
    expect(await Promise.race([inserting, sim.sleep(1_000).then(() => 'waits')])).toBe('waits');
    a.crash();
    await inserting;
    expect(await sim.real(total)).toBe(2);
  }));

test('a pipelined statement responds without waiting for the later ones', () =>
  simulate(async (sim, a) => {
    await a.run(async () => {
      const client = new pg.Client({ connectionString: server.url, pipeline: true });
      await client.connect();
      const updates = Array.from({ length: 50 }, () => client.query(add('$1'), [1]));
      const times = await Promise.all(updates.map((update) => update.then(() => sim.now)));
      expect(Math.max(...times) - Math.min(...times)).toBeGreaterThan(25);
    });
    expect(await sim.real(total)).toBe(50);
  }));

test('a deferrable transaction waits for a serializable statement in virtual time', () =>
  simulate(async (sim, a, b) => {
    const writing = a.run(async () => {
      const options = '-c default_transaction_isolation=serializable';
      const client = new pg.Client({ connectionString: server.url, options, pipeline: true });
      await client.connect();
      await Promise.all(Array.from({ length: 30 }, () => client.query(add('$1'), [1])));
    });
    await sim.sleep(10);
    await b.run(() => execute('begin isolation level serializable read only deferrable; select 1'));
    await writing;
    expect(await sim.real(total)).toBe(30);
  }));

test('a report shows parameters and a race, and blocked statements never commit', async () => {
  const run = simulate(async (sim, a, b, c) => {
    await a.run(() => execute('begin', { text: add('$1', '$2'), values: [100, 1] }));
    for (const node of [b, c]) void node.run(() => execute(add(1)));
    await sim.sleep(1_000);
    throw new Error('a bug');
  });
  const { message } = await errorOf(run);
  expect(message).toContain(`a: ${add("'100'", "'1'")}`);
  expect(message).toContain('This seed may not replay');
  expect(await total()).toBe(0);
});

test.each([
  ['postgres', []],
  ['template1', [expect.stringMatching(/"template1", while .* uses "postgres"/)]],
])('only a different database causes a notice: %s', async (name, notices) => {
  const warn = vi.spyOn(nodeConsole, 'warn').mockImplementation(() => {});
  const url = server.url.replace(/postgres$/, name);
  await simulate((_sim, a) => a.run(() => new pg.Client(url).connect()));
  expect(warn.mock.calls.flat()).toEqual(notices);
});

test.each([
  ['Cannot use COPY', () => execute('copy account from stdin')],
  ['Cannot use LISTEN', () => execute('listen news')],
  ['sslmode=disable', () => new pg.Client({ connectionString: server.url, ssl: true }).connect()],
])('a run fails with "%s"', async (advice, program) => {
  await expect(simulate((_sim, a) => a.run(program))).rejects.toThrow(advice);
});

test.each([
  ['await client.connect()', new pg.Client(server.url)],
  ['not a pool', new pg.Pool({ connectionString: server.url })],
])('a wrong client fails with "%s"', async (advice, client) => {
  await expect(runSim({}, (sim) => sim.postgres(client))).rejects.toThrow(advice);
});
