/** The processes, proxies and files with which one release plays one scenario. */

import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { PeerOptions } from '../../../../src/peer/index.ts';
import { Child } from '../../../support/child.ts';
import { freePorts } from '../../../support/free-ports.ts';
import { removeAtExit } from '../../../support/remove-at-exit.ts';
import { Network } from '../network.ts';
import type { Orders, Setup } from './instance.ts';
import type { Scenario } from './scenarios.ts';
import type { Event } from './verdict.ts';

export interface Plan {
  /** The path of a module that exports `createPeer`. */
  readonly entry: string;
  readonly scenario: Scenario;
  readonly leaseMs: number;
  /** The time limit, from the start of the first process. */
  readonly msMax: number;
}

const program = new URL('./instance.ts', import.meta.url);

export class Deployment {
  /** The running instances that get the batch. */
  readonly workers: Map<string, Child<Orders>> = new Map();
  readonly #plan: Plan;
  readonly #network: Network;
  /** In /tmp, because the path of a socket must be short. */
  readonly #directory = removeAtExit(mkdtempSync('/tmp/lockmesh-'));
  readonly #logFile = join(this.#directory, 'log');
  readonly #failure = Promise.withResolvers<never>();
  readonly #children: Child<Orders>[] = [];
  readonly #voterPorts = new Map<string, number>();
  /** The voter without jobs, in the layout `members`. */
  #voter: Child<Orders> | undefined;
  #isOver = false;

  /** Starts the instances, calls `use`, and kills them. Rejects if one exits unexpectedly. */
  static async run<T>(plan: Plan, use: (deployment: Deployment) => Promise<T>): Promise<T> {
    const deployment = new Deployment(plan);
    const { promise: failure, reject } = deployment.#failure;
    const timer = setTimeout(reject, plan.msMax, new Error(`Timed out after ${plan.msMax} ms`));
    try {
      return await Promise.race([failure, deployment.#begin().then(() => use(deployment))]);
    } finally {
      clearTimeout(timer);
      deployment.#end();
    }
  }

  private constructor(plan: Plan) {
    this.#plan = plan;
    this.#network = new Network(() => () => {}, plan.scenario.roundTripMs);
    writeFileSync(this.#logFile, '');
  }

  /** Resolves when the new worker is ready. */
  async startWorker(name: string): Promise<Child<Orders>> {
    const worker = await this.#start(name);
    this.workers.set(name, worker);
    await worker.dispatch('ready');
    return worker;
  }

  /** Gives all workers the batch. @returns its due time */
  async prepare(): Promise<number> {
    const { jobs, kind, roundTripMs } = this.#plan.scenario;
    // Schedules first need time for their startup checks, and are due on a whole second.
    const checkedAt = Date.now() + 1_000 + jobs + 8 * roundTripMs;
    const due = kind === 'schedule' ? Math.ceil(checkedAt / 1_000) * 1_000 : Date.now() + 100;
    await Promise.all(this.workers.values().map((worker) => worker.dispatch('prepare', due)));
    assert(kind === 'singleton' || Date.now() < due, 'The schedules were registered too late');
    return due;
  }

  /** Lets a paused instance continue. */
  resume(): void {
    for (const child of this.#children) child.process.kill('SIGCONT');
  }

  events(): Event[] {
    const lines = readFileSync(this.#logFile, 'utf8').split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line));
  }

  async #begin(): Promise<void> {
    const { layout, workers } = this.#plan.scenario;
    const names = ['a', 'b', 'c'].slice(0, workers);
    const voters = { 'single-host': [], voters: names, members: ['voter'] }[layout];
    const ports = await freePorts(voters.length);
    for (const [at, name] of voters.entries()) this.#voterPorts.set(name, ports[at] ?? 0);
    if (layout === 'members') this.#voter = await this.#start('voter');
    await Promise.all(names.map((name) => this.startWorker(name)));
  }

  async #start(name: string): Promise<Child<Orders>> {
    const { entry, scenario } = this.#plan;
    const setup: Setup = {
      name,
      library: pathToFileURL(entry).href,
      options: await this.#optionsOf(name),
      scenario,
      logFile: this.#logFile,
      targetPid: scenario.fault?.type === 'pause-voter' ? this.#voter?.process.pid : undefined,
    };
    assert(!this.#isOver, 'The run is over');
    const fail = (error: Error): void => {
      if (this.#isOver) return;
      if (this.#isCrashPlanned(name)) this.workers.delete(name);
      else this.#failure.reject(error);
    };
    const child = new Child<Orders>(program, { name, setup, patienceMs: Infinity, fail });
    this.#children.push(child);
    return child;
  }

  #isCrashPlanned(name: string): boolean {
    const type = this.#plan.scenario.fault?.type;
    if (type !== 'kill' && type !== 'exit') return false;
    return this.events().some((it) => it.type === 'fault' && it.worker === name);
  }

  async #optionsOf(id: string): Promise<PeerOptions> {
    const { leaseMs: lease, scenario } = this.#plan;
    if (scenario.layout === 'single-host')
      return { discover: join(this.#directory, 'locks'), lease };
    const voters: Record<string, string> = {};
    for (const [voter, port] of this.#voterPorts) {
      voters[voter] = await this.#network.proxy(id, voter, port);
    }
    const port = this.#voterPorts.get(id);
    const listen = port === undefined ? undefined : { host: '127.0.0.1', port };
    return { id, lease, listen, members: true, secret: `the secret of ${this.#directory}`, voters };
  }

  #end(): void {
    this.#isOver = true;
    for (const child of this.#children) void child.kill();
    this.#network.close();
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 3 });
  }
}
