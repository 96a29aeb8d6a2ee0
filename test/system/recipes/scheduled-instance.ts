/**
 * One instance of a service. It runs the compiled snippets from docs/schedulers.md and docs/jobs.md
 * in its working directory, provides them with `peer` and `work`, and logs what they do to a shared
 * file.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { appendFileSync, existsSync, renameSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Fire, RunCoordinator, SingletonOptions } from 'lockmesh';
import { compatible } from '../../support/compatible-per.ts';
import { type Call, leaseMs, type Note, notesFile, periodMs } from './scheduled-notes.ts';

/** What main.ts of the directory exports. */
interface Service {
  readonly app: { close(): Promise<void> };
  accessToken(): Promise<string>;
}

const [, , instance = '', library = ''] = process.argv;
const { createPeer }: typeof import('lockmesh') = await import(library);
const note = (what: Note): void => appendFileSync(notesFile, `${JSON.stringify(what)}\n`);
const fail = (error: unknown): void => note({ type: 'error', instance, message: `${error}` });
const peer = await createPeer({ discover: resolve('locks'), lease: leaseMs, logger: false });
peer.on('warning', ({ due, job = '', message, type }) => {
  if (type === 'job-skipped' && message.includes('the previous run has not finished'))
    note({ type: 'overlap', instance, job, fire: Number(due) / periodMs });
  else fail(`${type}: ${message}`);
});

/** Tells `work` which call has started it. */
const calls = new AsyncLocalStorage<Call>();

async function observe<T>(job: string, at: number, start: () => Promise<T>): Promise<T> {
  // A call may be half a second early (rule 15.2).
  const call = { instance, job, fire: Math.floor((at + 500) / periodMs) };
  note({ type: 'call', ...call });
  calls.enterWith(call);
  try {
    return await start();
  } catch (error) {
    fail(error);
    throw error;
  }
}

const observed = {
  singleton: (job: string, work: () => unknown, options: SingletonOptions) => {
    const adapted = compatible(peer, options);
    // Without this, the first calls of a timer run on every instance of 0.9.0.
    const isOldTimer = adapted.per === 'fire' && typeof options.per === 'number';
    const remember = isOldTimer ? 1.5 * periodMs : adapted.remember;
    const call = peer.singleton(job, work, { ...adapted, remember });
    return (fire?: Fire) => observe(job, Number(fire ?? Date.now()), () => call(fire));
  },
  runCoordinator: (): RunCoordinator => {
    const { onComplete, shouldRun } = peer.runCoordinator();
    const ask = (key: string, ttlMs: number): Promise<boolean> => {
      const [job = '', due = ''] = key.split(/:(.*)/);
      return observe(job, Date.parse(due), () => shouldRun(key, ttlMs));
    };
    return { onComplete, shouldRun: ask };
  },
  runOnce: peer.runOnce.bind(peer),
};

/** While the file `crash` exists, the next winner of the job `backup` ends by SIGKILL. */
async function work(): Promise<void> {
  const call = calls.getStore();
  if (call === undefined) return fail('The work ran without a call');
  note({ type: 'run', ...call });
  if (call.job !== 'backup' || !existsSync('crash')) return;
  renameSync('crash', 'crashed');
  note({ type: 'crash', ...call });
  process.kill(process.pid, 'SIGKILL');
}

async function refreshToken(): Promise<string> {
  note({ type: 'refresh', instance });
  await new Promise((resolve) => setTimeout(resolve, 500));
  return `the token of ${instance}`;
}

Object.assign(globalThis, { peer: observed, refreshToken, work });
console.error = fail;
await peer.ready();
const service: Service = await import(pathToFileURL('main.js').href);
note({ type: 'token', instance, token: await service.accessToken() });
// Only the first and the last instance call this fire, so the voters must pass its record on.
const exact = compatible(peer, { per: 'id', remember: leaseMs });
const old = peer.singleton('old', () => note({ type: 'old fire', instance }), exact);
if (instance === 'a' || instance === 'f') await old(1e12);

let voters = 0;
setInterval(() => {
  const count = peer.status().voters.filter(({ state }) => state === 'voting').length;
  if (count !== voters) note({ type: 'voters', instance, count });
  voters = count;
}, 50).unref();

// The handlers of the snippets come first. The process must then end by itself.
process.once('SIGTERM', async () => {
  await service.app.close();
  note({ type: 'token', instance, token: await service.accessToken() });
  await peer.close({ drain: 10_000 });
});
