/** An instance that runs a batch of jobs, logs what becomes of each, and causes the fault. */

import { appendFileSync, mkdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PeerOptions } from '../../../../src/peer/index.ts';
import { compatible } from '../../../support/compatible-per.ts';
import { takeOrders } from '../../../support/parent.ts';
import { production } from '../in-use.ts';
import type { Scenario } from './scenarios.ts';
import type { Event } from './verdict.ts';

export interface Setup {
  readonly name: string;
  /** The URL of a module that exports `createPeer`. */
  readonly library: string;
  readonly options: PeerOptions;
  readonly scenario: Scenario;
  readonly logFile: string;
  /** The process that gets the fault's signal, if it is not this one. */
  readonly targetPid: number | undefined;
}

export interface Orders {
  ready(): Promise<void>;
  /** Registers the schedules, or plans to call the singleton at the due time. */
  prepare(due: number): void;
  /** Waits for the earlier calls, and passes all IDs again. @returns the number of rejections */
  redeliver(): Promise<number>;
}

const signals = { kill: 'SIGKILL', exit: 'SIGTERM', pause: 'SIGSTOP', 'pause-voter': 'SIGSTOP' };

const setup: Setup = JSON.parse(process.argv[2] ?? '');
const { busyMs, fault, jobs, kind, workMs } = setup.scenario;
if (setup.scenario.layout === 'single-host') Object.assign(process.env, production);
const { createPeer }: typeof import('../../../../src/peer/index.ts') = await import(setup.library);
const peer = await createPeer({ ...setup.options, logger: false });
const jobOptions = compatible(peer, { per: 'id', remember: 600_000 });
const cell = new Int32Array(new SharedArrayBuffer(4));
const numbers = Array.from({ length: jobs }, (_, job) => job);
let dueAt = 0;
let runCount = 0;
let firstDelivery: Promise<unknown> | undefined;

process.on('SIGTERM', () => process.exit());
peer.on('warning', ({ message, type }) => {
  if (type !== 'job-failed' && type !== 'job-skipped') return;
  // A warning about several jobs, or about an ID, names them only in its message.
  for (const [, job] of message.matchAll(/\bitem-(\d+)/g))
    log({ type: 'report', job: Number(job), isSkip: type === 'job-skipped' });
});

takeOrders({
  ready: () => peer.ready(),
  prepare(due) {
    dueAt = due;
    if (busyMs > 0) void untilDue().then(serve);
    if (kind === 'singleton') firstDelivery = untilDue().then(deliver);
    else schedule(new Date(due));
  },
  async redeliver() {
    await firstDelivery;
    return deliver();
  },
} satisfies Orders);

function untilDue(): Promise<void> {
  return sleep(Math.max(0, dueAt - Date.now()));
}

/** Stands for the application's own work. It blocks without using the CPU. */
function serve(): void {
  Atomics.wait(cell, 0, 0, busyMs);
  setImmediate(serve);
}

function schedule(due: Date): void {
  const cron = `${due.getUTCSeconds()} ${due.getUTCMinutes()} ${due.getUTCHours()} * * *`;
  for (const job of numbers) peer.schedule(`item-${job}`, cron, () => work(job));
}

async function deliver(): Promise<number> {
  let rejections = 0;
  const calls = numbers.map(async (job) => {
    const call = peer.singleton('batch', () => work(job), jobOptions);
    await call(`item-${job}`).catch(() => {
      rejections++;
      log({ type: 'report', job });
    });
  });
  await Promise.all(calls);
  return rejections;
}

function work(job: number): void {
  log({ type: 'run', job, delayMs: Date.now() - dueAt });
  if (++runCount === fault?.atRun && claimFault()) {
    log({ type: 'fault', worker: setup.name });
    process.kill(setup.targetPid ?? process.pid, signals[fault.type]);
  }
  if (workMs > 0) Atomics.wait(cell, 0, 0, workMs);
}

/** Returns `true` to only one of the instances. */
function claimFault(): boolean {
  try {
    mkdirSync(`${setup.logFile}.fault`);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

/** Writes synchronously, so that a kill loses no event. */
function log(event: Event): void {
  appendFileSync(setup.logFile, `${JSON.stringify(event)}\n`);
}
