/**
 * The manual's recipe finds twelve bugs in examples/billing within ten seeds each, and passes the
 * correct service. It starts a private PostgreSQL server.
 */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runSim, SimFailure, type SimOptions } from 'lockmesh/sim';
import { beforeAll, expect, test } from 'vitest';
import { startPostgres } from '../../support/postgres.ts';
import { projectRoot } from '../../support/project-root.ts';

interface Bug {
  readonly file: string;
  /** The new text for each piece of old text. */
  readonly edits: Readonly<Record<string, string>>;
  readonly symptom: RegExp;
}

const commit = 'await commit(payment, token);';
const check = 'if ((await balanceOf(payer)) < amount) return null;';
const lock = 'return peer.withLock([payer, payee], transfer, { timeout: 5_000 });';
const insert = 'await insert.onConflict((conflict) => conflict.doNothing()).execute();';
const skipIfBilled = `const billed = db.selectFrom('invoices').select('id');
  if (await billed.where('account', '=', account).executeTakeFirst()) continue;`;
const noFence = { 'and fence =': 'and 0::bigint <' };
const inPayments = { file: 'payments.mjs', symptom: /overdrawn/ };

const bugs: Readonly<Record<string, Bug>> = {
  'no fencing': { ...inPayments, edits: noFence },
  'a check without fencing': {
    ...inPayments,
    edits: {
      ...noFence,
      'transfer({ token }) {': 'transfer(lock) { const { token } = lock;',
      [commit]: `lock.throwIfLost(); ${commit}`,
    },
  },
  // The fence is compared under the lock, as in a transaction, but the write takes effect later.
  'a release before the commit': {
    ...inPayments,
    edits: {
      ...noFence,
      [commit]: `const row = db.selectFrom('accounts').select('fence').where('id', '=', payer);
        if (Number((await row.executeTakeFirst()).fence) !== token) return null;`,
      [lock]: `${lock.replace('return', 'const id = await')}
        if (id) await commit(payment, 1);
        return id;`,
    },
  },
  'a missing await': {
    ...inPayments,
    edits: { 'await commit(': 'commit(' },
    symptom: /The lock was lost|ECONNRESET|payment is missing/,
  },
  'a check before the lock': { ...inPayments, edits: { [check]: '', [lock]: check + lock } },
  'a retry without an idempotency key': {
    file: 'gateway.mjs',
    edits: { "'Idempotency-Key': invoice.id": '' },
    symptom: /charged twice/,
  },
  'an ignored signal': {
    file: 'invoices.mjs',
    edits: {
      'collectInvoices({ signal }) {':
        'collectInvoices() { const { signal } = new AbortController();',
    },
    symptom: /one worker/,
  },
  'lock order': {
    ...inPayments,
    edits: { [lock]: 'return peer.withLock(payee, () => peer.withLock(payer, transfer));' },
    symptom: /ERR_DEADLOCK/,
  },
  'a job that is not idempotent': {
    file: 'invoices.mjs',
    edits: { 'due.toISOString()': 'crypto.randomUUID()' },
    symptom: /billed twice/,
  },
  'an unfenced job': {
    file: 'invoices.mjs',
    edits: {
      'due.toISOString()': 'crypto.randomUUID()',
      [insert]: `${skipIfBilled} signal.throwIfAborted(); await insert.execute();`,
    },
    symptom: /billed twice/,
  },
  // The unique ID stops the job's own retries, but not this one.
  'an unsafe retry in a job': {
    file: 'invoices.mjs',
    edits: {
      [insert]: `${insert.replace(';', '')}.catch(() => {
        return db.insertInto('invoices').values({ id: crypto.randomUUID(), account }).execute();
      });`,
    },
    symptom: /billed twice/,
  },
  // The service assumes that a transaction which throws has been rolled back.
  'a retry after a lost COMMIT response': {
    ...inPayments,
    edits: {
      'memo }, token) {': 'memo }, token, db) {',
      [commit]: `const attempt = () => db.transaction().execute((it) => commit(payment, token, it));
        await attempt().catch(() => attempt(payment.id = uuid()));`,
    },
    symptom: /made twice/,
  },
};

const manualBugs = ['a check without fencing', 'a retry after a lost COMMIT response'];
const firstSeed = 8_001;

const example = join(projectRoot(), 'examples/billing');

async function simulate(directory: string, changes: SimOptions): Promise<unknown> {
  const { db, options, scenario } = await import(`${pathToFileURL(directory)}/test/scenario.mjs`);
  return runSim({ ...options, ...changes }, scenario).finally(() => db.end());
}

/** Calls `use` with a copy of the example that has the bug. */
async function withBug<T>({ edits, file }: Bug, use: (copy: string) => Promise<T>): Promise<T> {
  // Inside the project, so that the copy finds its packages.
  const copy = mkdtempSync(join(projectRoot(), 'dist/billing-'));
  try {
    cpSync(example, copy, { recursive: true });
    let source = readFileSync(join(copy, file), 'utf8');
    for (const [before, after] of Object.entries(edits)) {
      assert.equal(source.split(before).length, 2, `${file} must contain "${before}" once`);
      source = source.replace(before, after);
    }
    writeFileSync(join(copy, file), source);
    return await use(copy);
  } finally {
    rmSync(copy, { recursive: true });
  }
}

/** @returns the first seed that finds the bug */
async function find(copy: string, { symptom }: Bug, seeds: number): Promise<number> {
  const options = { seeds, shrink: false, twice: false };
  const failure = await simulate(copy, options).catch((error) => error);
  assert(failure instanceof SimFailure, `No seed found the bug with the symptom ${symptom}`);
  assert.match(String(failure.cause), symptom);
  return failure.seed;
}

/** Runs the test from the manual once per seed, and counts the seeds that fail its invariants. */
async function countFinds(copy: string): Promise<number> {
  const manual = readFileSync(join(projectRoot(), 'docs/testing.md'), 'utf8');
  const code = manual.split(/```(?:js)?\n/).find((part) => part.includes('  sim.postgres(db);'));
  assert(code, 'testing.md must contain the test');
  const perSeed = code
    .replace('simTest(', `for (let seed = ${firstSeed}; seed < ${firstSeed + 20}; seed++) simTest(`)
    .replace('seeds: 10', 'seeds: [seed], shrink: false');
  writeFileSync(join(copy, 'test/manual.test.mjs'), perSeed);
  const vitest = join(projectRoot(), 'node_modules/vitest/vitest.mjs');
  const config = join(projectRoot(), 'examples/simulate-vitest/vitest.config.ts');
  const output = ['--reporter=json', '--outputFile=report.json'];
  const args = [vitest, 'run', 'manual', '--root=.', '-c', config, ...output];
  await once(spawn(process.execPath, args, { cwd: copy, stdio: 'ignore' }), 'exit');
  const [file] = JSON.parse(readFileSync(join(copy, 'report.json'), 'utf8')).testResults;
  const tests: { failureMessages: string[] }[] = file.assertionResults;
  assert.equal(tests.length, 20, file.message);
  return tests.filter((it) => it.failureMessages.join().includes('to deeply equal []')).length;
}

beforeAll(async () => {
  const { stop, url } = await startPostgres();
  process.env.TEST_DATABASE_URL = url;
  return stop;
});

test('the correct service passes', async () => {
  const seeds = 50;
  await simulate(example, { seeds });
  const { maxRSS, systemCPUTime, userCPUTime } = process.resourceUsage();
  const runMs = Math.round((systemCPUTime + userCPUTime) / 1_000 / seeds / 2);
  console.log(`${runMs} ms of CPU time per run, and ${Math.round(maxRSS / 1_024)} MiB at most`);
});

test.for(Object.entries(bugs))("the example's test finds %s", async ([, bug]) => {
  // Ten consecutive seeds visit each of a job's writes.
  const seedsMax = bug.symptom.test('billed twice') ? 10 : 5;
  console.log(`Seed ${await withBug(bug, (copy) => find(copy, bug, seedsMax))} fails`);
});

test.for(manualBugs)("the manual's test finds %s in most seeds", async (name) => {
  const count = await withBug(bugs[name], countFinds);
  console.log(`${count} of 20 seeds fail`);
  expect(count).toBeGreaterThanOrEqual(15);
});
