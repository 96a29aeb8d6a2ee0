/**
 * Runs the NestJS recipe under PM2, with the manual's `catchUp` sample and its fencing statements
 * in PostgreSQL. Each fault interrupts a run, and every scheduled run must still complete.
 */

import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../support/until.ts';
import { type Database, postgres, type Query, withDatabase } from './databases.ts';
import { sqlAfter } from './fencing.ts';
import { snippet } from './libraries/service.ts';
import { nestPackages, startProject, writeProject } from './nest.ts';
import { pm2, withPm2 } from './pm2.ts';
import type { Recipes } from './recipes.ts';

/** Leaves time for the default lease and a second attempt. */
const periodMs = 20_000;
const steps = 5;

type Fault = 'reload' | 'SIGKILL' | 'SIGSTOP';

interface Note {
  readonly type: 'called' | 'begun' | Fault | 'failed' | 'completed';
  readonly due: number;
  readonly attempt: number;
  readonly pid: number;
}

const sample = (): string => snippet('jobs.md', '## Full shutdowns across hosts');

/** Each step takes a further lock, and is one transaction. The pool ends as that of an ORM does. */
function providerOf({ access }: Database): string {
  const [limit, fence] = sqlAfter('If no row changes').map((sql) => JSON.stringify(sql));
  const schedule = sample()
    .replace('0 3 * * *', `*/${periodMs / 1_000} * * * * *`)
    .replace(/async \((.+)\) => \{/, "async (run) => { const $1 = run; note('called', run);")
    .replace(/work\(.*\)/, 'this.work(run)');
  return `
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { Inject, Injectable } from '@nestjs/common';
import type { Peer, ScheduledRun } from 'lockmesh';
import { Pool } from 'pg';
import { PEER } from './locks.module.js';

const db = new Pool(${JSON.stringify(access)});
db.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));

function note(type: string, { due, attempt }: ScheduledRun) {
  appendFileSync('notes', JSON.stringify({ type, due: +due, attempt, pid: process.pid }) + '\\n');
}

@Injectable()
export class Digest {
  constructor(@Inject(PEER) private readonly peer: Peer) {}
  schedule() {
    const { peer } = this;
    ${schedule}
  }
  onApplicationShutdown() {
    return db.end();
  }
  async work(run: ScheduledRun) {
    note('begun', run);
    try {
      for (let step = 1; step <= ${steps}; step++) {
        const fault = step === 3 ? this.takeFault(run) : '';
        if (fault === 'reload') await once(this.peer.closing, 'abort');
        await this.peer.locks.request('step:' + step, () => this.write(run, step, fault));
      }
    } catch (error) {
      note('failed', run);
      throw error;
    }
    note('completed', run);
  }
  takeFault(run: ScheduledRun) {
    const voters = this.peer.status().voters.filter(({ state }) => state === 'voting');
    const fault = readFileSync('fault', 'utf8');
    if (fault === '' || voters.length < 3) return '';
    writeFileSync('fault', '');
    note(fault, run);
    return fault;
  }
  async write({ due, token }: ScheduledRun, step: number, fault: string) {
    const client = await db.connect();
    try {
      await client.query('BEGIN');
      await client.query(${limit});
      if (!(await client.query(${fence}, ['bill', token])).rowCount) throw new Error('Fenced');
      await client.query('INSERT INTO steps VALUES ($1, $2) ON CONFLICT DO NOTHING', [due, step]);
      if (fault.startsWith('SIG')) process.kill(process.pid, fault);
      await client.query('SELECT pg_sleep(0.1); COMMIT');
    } finally {
      client.release(true);
    }
  }
}`;
}

export function completeRuns(): Promise<void> {
  const packages = [...nestPackages, postgres.client, '@types/pg@8.23.1'];
  return withPm2((recipes) => {
    return withDatabase(recipes, postgres, async (database) => {
      const query = await database.connect();
      await query(/CREATE TABLE.*/.exec(sample())?.[0] ?? assert.fail('The sample has no table'));
      await query(sqlAfter('To protect inserts').join(''));
      await query('CREATE TABLE steps (due TIMESTAMPTZ, step INTEGER, PRIMARY KEY (due, step))');
      writeProject(recipes, 'module');
      recipes.write('src/digest.ts', providerOf(database));
      for (const file of ['fault', 'notes']) recipes.write(file, '');
      await startProject(recipes);
      try {
        for (const fault of ['reload', 'reload', 'SIGKILL', 'SIGSTOP'] as const) {
          await meetRun(recipes, fault);
        }
        await stopFully(recipes, query);
        await judge(recipes, query);
      } catch (error) {
        const logs = await recipes.run(pm2, 'logs', '--nostream', '--err');
        console.log(recipes.read('notes'), logs.stdout);
        throw error;
      }
    });
  }, packages);
}

function notesOf(recipes: Recipes, type: Note['type']): Note[] {
  const lines = recipes.read('notes').split('\n').slice(0, -1);
  return lines.map((line): Note => JSON.parse(line)).filter((note) => note.type === type);
}

async function noted(recipes: Recipes, type: Note['type'], due: number): Promise<Note> {
  const find = () => notesOf(recipes, type).find((note) => note.due === due);
  await until(`the run of ${due} has ${type}`, () => find() !== undefined);
  return find() ?? assert.fail();
}

function nextDue(): number {
  return Math.ceil(Date.now() / periodMs) * periodMs;
}

/** A reload lets the run end. After a kill or a pause, the second attempt finishes it. */
async function meetRun(recipes: Recipes, fault: Fault): Promise<void> {
  const before = notesOf(recipes, fault).length;
  recipes.write('fault', fault);
  // The next run leaves the fault to the one after it while a new instance still lacks its vote.
  const first = nextDue();
  const isMet = () => notesOf(recipes, fault).length > before;
  await until('a run is due', () => isMet() || Date.now() > first);
  await until(`${fault} hits a run`, isMet);
  const { due, pid } = notesOf(recipes, fault)[before] ?? assert.fail();
  if (fault === 'reload') await recipes.run(pm2, 'reload', 'billing');
  const { attempt } = await noted(recipes, 'completed', due).finally(() => {
    if (fault === 'SIGSTOP') process.kill(pid, 'SIGCONT');
  });
  if (fault === 'SIGSTOP') await noted(recipes, 'failed', due);
  console.log(`      ${fault}: attempt ${attempt} has completed the run`);
  assert.equal(attempt, fault === 'reload' ? 1 : 2);
}

/**
 * The first stop misses a due time. The second one also loses the job history, as a full shutdown
 * across hosts does, so only the table prevents a repetition, or a run whose attempts are used up.
 */
async function stopFully(recipes: Recipes, query: Query): Promise<void> {
  await recipes.run(pm2, 'stop', 'billing');
  const missed = (notesOf(recipes, 'completed').at(-1)?.due ?? assert.fail()) + periodMs;
  await until('a due time has passed', () => Date.now() > missed);
  await recipes.run(pm2, 'start', 'billing');
  await noted(recipes, 'completed', missed);
  // Right after a run, the restart has a whole period.
  const { due } = await noted(recipes, 'completed', missed + periodMs);
  await recipes.run(pm2, 'stop', 'billing');
  rmSync(join(recipes.folder, '.billing-locks/runs'), { recursive: true });
  const spent = due + periodMs;
  await query(`INSERT INTO billed VALUES (to_timestamp(${spent / 1_000}), 11, false)`);
  await recipes.run(pm2, 'start', 'billing');
  const callsFor = (time: number) => notesOf(recipes, 'called').filter((it) => it.due === time);
  await until('catchUp calls the finished run again', () => callsFor(due).length === 2);
  await until('the run without attempts has failed', () => callsFor(spent).length >= 2);
  await recipes.run(pm2, 'delete', 'billing');
}

async function judge(recipes: Recipes, query: Query): Promise<void> {
  const begun = notesOf(recipes, 'begun').map(({ due }) => due);
  const completed = notesOf(recipes, 'completed').map(({ due }) => due);
  const first = Math.min(...begun);
  const length = (Math.max(...begun) - first) / periodMs + 1;
  console.log(
    `      ${length} runs due, ${new Set(begun).size} begun in ${begun.length} attempts, ` +
      `${completed.length} completed`,
  );
  const dueTimes = Array.from({ length }, (_, at) => first + at * periodMs);
  assert.deepEqual(completed, dueTimes);
  assert.equal(begun.length, length + 2, 'Only the kill and the pause may cost an attempt');
  assert.equal((await query('SELECT 1 FROM billed JOIN steps USING (due)')).count, length * steps);
}
