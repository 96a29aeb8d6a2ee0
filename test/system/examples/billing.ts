/**
 * `npm run test:billing`: the manual's recipe finds ten bugs in examples/billing within five seeds
 * each, and passes the correct service. It starts a private PostgreSQL server.
 */

import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runSim, SimFailure, type SimOptions } from 'lockmesh/sim';
import { startPostgres } from '../../support/postgres.ts';
import { projectRoot } from '../../support/project-root.ts';
import { type Cases, readFlags, runCases } from '../../support/run-cases.ts';

interface Bug {
  readonly file: string;
  /** The new text for each piece of old text. */
  readonly edits: Readonly<Record<string, string>>;
  readonly symptom: RegExp;
}

const commit = 'await commit(payment, token);';
const check = 'if ((await balanceOf(payer)) < amount) return null;';
const lock = 'return peer.withLock([payer, payee], transfer, { timeout: 5_000 });';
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

const example = join(projectRoot(), 'examples/billing');

async function simulate(directory: string, changes: SimOptions): Promise<unknown> {
  const { db, options, scenario } = await import(`${pathToFileURL(directory)}/test/scenario.mjs`);
  return runSim({ ...options, ...changes }, scenario).finally(() => db.end());
}

/** @returns the first seed that finds the bug */
async function find({ edits, file, symptom }: Bug): Promise<number> {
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
    const options = { seeds: 5, shrink: false, twice: false };
    const failure = await simulate(copy, options).catch((error) => error);
    assert(failure instanceof SimFailure, `No seed found the bug with the symptom ${symptom}`);
    assert.match(String(failure.cause), symptom);
    return failure.seed;
  } finally {
    rmSync(copy, { recursive: true });
  }
}

const flags = readFlags('[--seeds 50]', { seeds: { type: 'string', default: '50' } });
const seeds = Number(flags.seeds);
const cases: Cases = {
  async 'the correct service passes'() {
    await simulate(example, { seeds });
    const { maxRSS, systemCPUTime, userCPUTime } = process.resourceUsage();
    const runMs = Math.round((systemCPUTime + userCPUTime) / 1_000 / seeds / 2);
    console.log(`${runMs} ms of CPU time per run, and ${Math.round(maxRSS / 1_024)} MiB at most`);
  },
};
for (const [name, bug] of Object.entries(bugs)) {
  cases[`the test finds ${name}`] = async () => console.log(`Seed ${await find(bug)} fails`);
}
const server = await startPostgres();
process.once('exit', server.stop).once('SIGINT', () => process.exit(130));
process.env.TEST_DATABASE_URL = server.url;
await runCases(cases, flags);
