/** Three processes run the recipe for Fastify, and migrate one SQLite database with umzug. */

import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { until } from '../../../support/until.ts';
import type { Recipes } from '../recipes.ts';
import { type Files, leaseMs, snippet } from './service.ts';

/** The second migration waits for two waiters. In its first run, it then meets the fault. */
const app = `
import { once } from 'node:events';
import { appendFileSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { DatabaseSync } from 'node:sqlite';
import type { Peer } from 'lockmesh';
import { Umzug } from 'umzug';
import { voters, waiters } from './peer.js';

const fault = process.argv[2];
const note = (what: string) => appendFileSync(fault + '.log', what + ' ' + process.pid + '\\n');
process.on('uncaughtException', (error: Error & { code?: string }) => {
  note(error.code ?? error.name);
  process.exit(1);
});

let origin = '';
export function listens(own: Peer, url: string) {
  Object.assign(globalThis, { peer: own });
  origin = url;
}
async function expectStatus(path: string, expected: number) {
  const { status } = await fetch(origin + path);
  if (status !== expected) note(path + '=' + status);
}

const db = new DatabaseSync(fault + '.db');
db.exec('PRAGMA busy_timeout = 10000; CREATE TABLE IF NOT EXISTS log (name TEXT PRIMARY KEY)');
const run = (sql: string, name: string) => void db.prepare(sql).run(name);

async function meetFault() {
  if (readFileSync(fault + '.log', 'utf8').split('second').length > 2) return;
  while (voters() < 3 || (await waiters('migrations')) < 2) await sleep(50);
  await peer.ready();
  await expectStatus('/livez', 200);
  await expectStatus('/readyz', 503);
  if (fault === 'stop') {
    note('busy');
    return void (await once(peer.closing, 'abort'));
  }
  if (fault === 'error') throw new Error('The disk is full');
  if (fault !== 'none') process.kill(process.pid, fault);
}

const steps = {
  first: 'CREATE TABLE invoices (id INTEGER)',
  second: 'CREATE INDEX IF NOT EXISTS by_id ON invoices (id)',
  third: 'ALTER TABLE invoices ADD COLUMN amount INTEGER',
};
export const umzug = new Umzug({
  logger: undefined,
  migrations: Object.entries(steps).map(([name, sql]) => ({
    name,
    async up() {
      note(name);
      if (name === 'second') await meetFault();
      db.exec(sql);
    },
  })),
  storage: {
    executed: async () => db.prepare('SELECT name FROM log').all().map((row: any) => row.name),
    logMigration: async ({ name }) => run('INSERT OR IGNORE INTO log VALUES (?)', name),
    unlogMigration: async ({ name }) => run('DELETE FROM log WHERE name = ?', name),
  },
});

export async function serves() {
  db.prepare('SELECT amount FROM invoices').all();
  if (fault === 'none') await peer.ready();
  await (fault === 'none' ? expectStatus('/readyz', 200) : expectStatus('/', 404));
  note('serve');
}`;

export function migrationFiles(): Files {
  const main = [
    "import { listens, serves } from './app.js';",
    "import { work } from './work.js';",
    snippet('frameworks.md', '## Fastify').replace("mesh: 'billing'", 'logger: false'),
    'listens(peer, app.listeningOrigin);',
    snippet('frameworks.md', '### Database migrations at startup'),
    'if (isMigrated) await serves();',
  ];
  return { 'app.ts': app, 'migrate.ts': main.join('\n') };
}

type Fault = 'none' | 'error' | 'SIGKILL' | 'SIGSTOP';

/** What the instances note, in order. */
const expected: Readonly<Record<Fault, string>> = {
  none: 'first second third serve serve serve',
  error: 'first second second third serve serve',
  SIGKILL: 'first second second third serve serve',
  SIGSTOP: 'first second second third serve serve',
};

/** The error with which the first migrating instance ends. */
const ends: Readonly<Partial<Record<Fault, string>>> = {
  error: 'MigrationError',
  SIGSTOP: 'ERR_LOCK_LOST',
};

function startThree(recipes: Recipes, fault: Fault | 'stop') {
  recipes.write(`${fault}.log`, '');
  const lines = () => recipes.read(`${fault}.log`).split('\n').slice(0, -1);
  const notes = () => lines().map((line) => line.split(' ')[0]);
  const mesh = { LOCKMESH_DISCOVER: `${recipes.folder}/${fault}`, LOCKMESH_LEASE: `${leaseMs}` };
  const env = { ...mesh, HOST: '127.0.0.1', PORT: '0' };
  const children = [1, 2, 3].map(() => recipes.start(['migrate.js', fault], env));
  return { children, lines, notes };
}

/** A waiting instance gets SIGTERM, and then the migrating one. */
export async function stopTwo(recipes: Recipes): Promise<void> {
  const { children, lines, notes } = startThree(recipes, 'stop');
  try {
    await until('two instances wait', () => notes().includes('busy'));
    const first = children.find(({ pid }) => lines()[0] === `first ${pid}`) ?? assert.fail();
    const [waiter = assert.fail(), last] = children.filter((child) => child !== first);
    for (const child of [waiter, first]) {
      child.kill('SIGTERM');
      await until('the instance exits', () => child.exitCode !== null);
      assert.equal(child.exitCode, 0);
    }
    await until('the last instance serves', () => notes().includes('serve'));
    assert.deepEqual(lines().slice(3), [`third ${last?.pid}`, `serve ${last?.pid}`]);
  } finally {
    for (const child of children) child.kill('SIGKILL');
  }
}

export async function migrate(recipes: Recipes, fault: Fault): Promise<void> {
  const { children, lines, notes } = startThree(recipes, fault);
  try {
    const servers = fault === 'none' ? 3 : 2;
    await until('the instances serve', () => {
      return notes().filter((note) => note === 'serve').length >= servers;
    });
    const first = children.find(({ pid }) => lines()[0] === `first ${pid}`) ?? assert.fail();
    if (fault === 'SIGKILL') assert.equal(first.signalCode, 'SIGKILL');
    const end = ends[fault];
    if (end !== undefined) {
      await endsWithError(first);
      assert.equal(
        lines().findLast((line) => line.endsWith(` ${first.pid}`)),
        `${end} ${first.pid}`,
      );
    }
    const steps = notes().filter((note) => note !== end);
    assert.equal(steps.join(' '), expected[fault]);
  } finally {
    for (const child of children) child.kill('SIGKILL');
  }
}

async function endsWithError(child: ChildProcess): Promise<void> {
  child.kill('SIGCONT');
  await until('the first instance exits', () => child.exitCode !== null);
  assert.equal(child.exitCode, 1);
}
