/** An instance of the busy service. It uses README's four calls, and logs all of their work. */

import { pbkdf2, pbkdf2Sync } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LeaderTerm, Lock } from '../../../../src/peer/index.ts';
import { takeOrders } from '../../../support/parent.ts';
import { production } from '../in-use.ts';
import { type Event, intervalMs, jobCount } from './verdict.ts';

export interface Setup {
  /** The URL of a module that exports `createPeer`. */
  readonly library: string;
  readonly discover: string;
  readonly logFile: string;
}

export interface Orders {
  ready(): Promise<void>;
  refresh(key: string): Promise<number>;
  close(): Promise<void>;
}

/** Twice the size of Node's thread pool, so that every new task waits for a hash to finish. */
const concurrentHashes = 8;
const hashMs = 100;

const { discover, library, logFile }: Setup = JSON.parse(process.argv[2] ?? '');
Object.assign(process.env, production);
const { createPeer }: typeof import('../../../../src/peer/index.ts') = await import(library);
const peer = await createPeer({ discover, logger: false });
peer.on('warning', ({ message, type }) => log({ type: 'warning', kind: type, message }));
peer.on('lost', ({ name }) => log({ type: 'lost', name }));

let isClosing = false;
let runsInTurn = 0;
saturatePool();
setInterval(() => block(100), 300);
for (let job = 0; job < jobCount; job++)
  peer.schedule(`report:${job}`, intervalMs, ({ due }) => report(job, +due), { retries: 10 });
peer.singleton('outbox', poll, { per: 'always' });
void payUntilClosing();

takeOrders({
  ready: () => peer.ready(),
  refresh: (key) => peer.runOnce(key, ({ token }) => sleep(20, token), { keep: 60_000 }),
  async close() {
    isClosing = true;
    await peer.close({ drain: 10_000 });
    process.exit();
  },
} satisfies Orders);

/** Writes synchronously, so that the file has the events of all instances in their true order. */
function log(event: Event): void {
  appendFileSync(logFile, `${JSON.stringify(event)}\n`);
}

function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

function saturatePool(): void {
  const sample = 50_000;
  const before = process.cpuUsage();
  pbkdf2Sync('password', 'salt', sample, 32, 'sha256');
  const { system, user } = process.cpuUsage(before);
  const iterations = Math.round((sample * hashMs * 1_000) / (system + user));
  const hash = (): void => pbkdf2('password', 'salt', iterations, 32, 'sha256', hash);
  for (let task = 0; task < concurrentHashes; task++) hash();
}

function report(job: number, due: number): void {
  if (++runsInTurn === 1) {
    setImmediate(() => {
      runsInTurn = 0;
    });
  }
  log({ type: 'run', job, due, lateMs: Date.now() - due, runsInTurn });
  block(15);
}

async function write({ name, token }: Pick<Lock, 'name' | 'token'>): Promise<void> {
  log({ type: 'write', name, token });
  await sleep(50);
  log({ type: 'write', name, token });
}

async function poll({ signal, token }: LeaderTerm): Promise<void> {
  while (!signal.aborted) await write({ name: 'outbox', token });
}

async function payUntilClosing(): Promise<void> {
  while (!isClosing) await peer.withLock('invoice', write);
}
