/** The program that each instance runs in a discovery story, and the guarantees that it checks. */

import { setMaxListeners } from 'node:events';
import {
  type LeaderTerm,
  type Lock,
  LockLostError,
  LockmeshError,
  type Peer,
} from '../../../src/peer/index.ts';
import type { SimProcess } from '../../../src/sim/index.ts';
import { leaderLock } from '../../support/leader-lock.ts';
import { promptMs } from './budget.ts';
import type { DeployedRun } from './deployed-run.ts';
import { hasLostRecords } from './job-terms.ts';

/** A lock that its application has not released. */
interface Holding {
  readonly lock: Lock;
  readonly process: SimProcess;
  /** What `lock.deadline` said when the peer last lost its quorum. */
  deadline?: number;
}

/** Each instance fires the job at these multiples of its wall clock. */
const fireMs = 10_000;

/** From one try of an instance to its next. With more than four instances, it is longer. */
const tryMs = 3_000;

/** More steps of changes than a second of scaling needs. */
const changesMax = 60;

export class Service {
  /** The types of all warnings so far. */
  readonly warnings: Set<string> = new Set();
  /** The latest token of `x` on each node. */
  readonly tokens: Map<string, number> = new Map();
  /** The leader that each peer sees. */
  readonly leaders: Map<Peer, () => string | undefined> = new Map();
  /** The longest time between two tries of an instance so far. */
  tryMsMax: number = tryMs;
  /** Whether a lock has had two holders. Only a story that allows split brain survives that. */
  hasHadTwoHolders = false;
  readonly #run: DeployedRun;
  readonly #holdings = new Map<string, Holding>();
  readonly #fires = new Set<number>();
  readonly #ending = new AbortController();
  /** The open probes under mild faults, each with its beginning by a clock that stops in pauses. */
  readonly #timed = new Set<{ readonly process: SimProcess; readonly atMs: number }>();
  /** The peers that have had their first lock. */
  readonly #served = new WeakSet<Peer>();
  #probes = 0;

  constructor(run: DeployedRun) {
    this.#run = run;
    setMaxListeners(0, this.#ending.signal);
  }

  /** Whether a running instance waits for a free lock under mild faults. */
  get isWaiting(): boolean {
    return [...this.#timed].some(({ process }) => this.#runs(process));
  }

  get hasEnded(): boolean {
    return this.#ending.signal.aborted;
  }

  /** Under mild faults, each instance gets a free lock within the pauses and a second. */
  checkFreeLocks(): void {
    const run = this.#run;
    for (const { atMs, process } of this.#timed) {
      const [{ id }, ms] = [process, Math.round(this.#unpausedMs - atMs)];
      if (ms <= promptMs || !this.#runs(process)) continue;
      run.check('gap', !run.isMild, `${id} waits ${ms} ms for a free lock, excluding pauses`);
    }
  }

  get #unpausedMs(): number {
    return this.#run.sim.now - this.#run.platformEffects.pausedMs;
  }

  /** Ends all calls, and leaves the peers open. */
  end(): void {
    this.#ending.abort();
  }

  async serve(given: SimProcess): Promise<void> {
    const run = this.#run;
    const { id, peer } = given;
    const process = { ...given, signal: AbortSignal.any([given.signal, this.#ending.signal]) };
    peer.on('warning', ({ type }) => this.warnings.add(type));
    peer.on('lost', (_, error) => {
      // The end of the service also wakes the peers of killed processes.
      if (!this.#runs(process)) return;
      const isAskedFor = error.reason === 'max-hold' || error.reason === 'stolen';
      const isExcused = !run.isMild && (isAskedFor || !run.hasOnlyProvenEnds);
      run.check(run.isOrderly ? 'orderly' : 'kept', isExcused, `${id}: ${error.message}`);
    });
    peer.on('ready', () => run.onMesh(peer));
    peer.on('unready', () => {
      for (const holding of this.#holdings.values()) {
        if (holding.process === process) holding.deadline = holding.lock.deadline;
      }
    });
    // A crowd of busy instances would make a run slow.
    const isCrowd = run.deployment.instances.length > 8;
    const isBusy = !run.story.holdsNothing && (!isCrowd || run.sim.node(id).index % 4 === 0);
    if (isBusy) {
      this.#repeat(process, 'waits', () => this.#hold(process, 'x', 6_000 * process.random()));
      this.#repeat(process, 'waits', () => this.#hold(process, peer.id, 3_600_000));
      this.#elect(process);
    }
    await this.#probe(process, 'waits');
    this.#served.add(peer);
    peer.on('unready', () => void this.#probe(process, 'waits'));
    peer.on('ready', () => void this.#probe(process, 'tries'));
    const changedAt: number[] = [];
    peer.on('configuration', () => {
      changedAt.push(run.sim.now);
      const isCalm = run.sim.now - (changedAt.at(-changesMax) ?? -Infinity) > 1_000;
      run.check('churn', isCalm, `${id} sees ${changesMax} steps of changes within a second`);
      void this.#probe(process, 'tries');
    });
    this.#repeat(process, 'tries', async () => {
      const ms = tryMs * Math.max(1, run.deployment.instances.length / 4);
      this.tryMsMax = Math.max(this.tryMsMax, ms);
      await process.sleep(ms, { signal: process.signal });
      await this.#probe(process, 'tries');
    });
    if (isBusy) this.#schedule(process);
  }

  #runs({ id, peer }: SimProcess): boolean {
    const node = this.#run.sim.node(id);
    return node.isUp && node.peer === peer;
  }

  #repeat(process: SimProcess, kind: 'waits' | 'tries', call: () => Promise<unknown>): void {
    const repeat = async (): Promise<void> => {
      while (!process.signal.aborted) {
        await call().catch((error: unknown) => this.#onError(process, kind, error));
        await process.sleep(20);
      }
    };
    void repeat();
  }

  /** A call that waits outlasts a bootstrap. A try may fail, unless the story is orderly. */
  #onError({ id, peer, signal }: SimProcess, kind: 'waits' | 'tries', error: unknown): void {
    const run = this.#run;
    const code = error instanceof LockmeshError ? error.code : null;
    if (signal.aborted && (error === signal.reason || code === 'ERR_PEER_CLOSED')) return;
    // The swarm closes a peer without a signal to its program.
    if (run.story.faults !== undefined && peer.status().state.startsWith('clos')) return;
    const isExcused =
      error instanceof LockLostError || (kind === 'tries' && code === 'ERR_NO_QUORUM');
    run.check('calls', isExcused, `A call that ${kind} on ${id} fails with ${error}`);
    run.check('orderly', !run.isOrderly, `A call on ${id} fails with ${error}`);
  }

  async #hold(process: SimProcess, name: string, ms: number): Promise<void> {
    const { id, peer, random, signal, sleep } = process;
    const lock = await peer.acquire(name, { signal });
    if (name === 'x') this.tokens.set(id, lock.token);
    await this.#work({ lock, process }, name, ms);
    // The peer drains meanwhile, if it has time for that. It then aborts the lock's signal.
    if (signal.aborted && lock.held)
      await sleep(6_000 * random() ** 2, { signal: lock.signal }).catch(() => {});
    await lock.release();
  }

  /** Holds a lock for a time, or until it is lost, or the process stops. */
  async #work(holding: Holding, name: string, ms: number): Promise<void> {
    const { lock, process } = holding;
    const run = this.#run;
    run.onGrant();
    const before = this.#holdings.get(name);
    this.#holdings.set(name, holding);
    if (before?.lock.held && this.#runs(before.process)) this.hasHadTwoHolders = true;
    if (before !== undefined && run.hasOneMesh) this.#compare(before, holding, name);
    const signal = AbortSignal.any([process.signal, lock.signal]);
    await process.sleep(ms, { signal }).catch(() => {});
    if (!lock.signal.aborted && this.#holdings.get(name) === holding) this.#holdings.delete(name);
  }

  /** The checks of the cores cannot see the locks of a core that has resigned. */
  #compare(before: Holding, { process }: Holding, name: string): void {
    const run = this.#run;
    const node = run.sim.node(before.process.id);
    if (!this.#runs(before.process)) return;
    const what = `${process.id} gets ${name}, but ${node.id}`;
    run.check('exclusion', !before.lock.held, `${what} still holds it`);
    const isTold = before.lock.signal.aborted || node.isPaused;
    run.check('told-first', isTold, `${what} has not been notified of its loss`);
    const earlyMs = (before.deadline ?? 0) - before.process.wall();
    const isEarly =
      earlyMs > 0 && earlyMs < Infinity && before.lock.signal.reason instanceof LockLostError;
    run.check('deadline', !isEarly, `${what} counted on it for ${earlyMs} ms more`);
  }

  /** Asks for a lock that no other caller wants. The time without a grant counts from here. */
  async #probe(process: SimProcess, kind: 'waits' | 'tries'): Promise<void> {
    const { id, peer, signal } = process;
    const [run, name] = [this.#run, `free ${this.#probes++}`];
    if (signal.aborted) return;
    run.onDemand(kind === 'tries');
    const call = { atMs: this.#unpausedMs, process };
    if (run.isMild && this.#served.has(peer)) this.#timed.add(call);
    try {
      // A try would fail in a pause of the only voter, and not show how long the lock takes.
      const lock = await (kind === 'waits' || run.severity === 'mild'
        ? peer.acquire(name, { signal })
        : peer.tryAcquire(name));
      run.check('orderly', lock !== null || !run.isOrderly, `${id} does not get a free lock`);
      if (lock !== null) run.onGrant();
      await lock?.release();
    } catch (error) {
      this.#onError(process, kind, error);
    }
    this.#timed.delete(call);
  }

  #elect(process: SimProcess): void {
    const { id, peer, signal } = process;
    const election = peer.elect('leader', { value: id });
    this.leaders.set(peer, () => election.current?.value);
    const close = (): void => void process.sleep(1).then(() => election.close());
    this.#ending.signal.addEventListener('abort', close);
    const lead = (term: LeaderTerm): Promise<void> => {
      const lock = leaderLock(peer, 'leader', term);
      return this.#work({ lock, process }, 'leader', 3_600_000);
    };
    this.#repeat(process, 'waits', () => election.run(lead, { signal }));
  }

  #schedule(process: SimProcess): void {
    const { peer, signal, sleep, wall } = process;
    const run = this.#run;
    let due = 0;
    const work = (): void => {
      const isExcused = !run.hasOneMesh || (run.hidesVoters && hasLostRecords(run.sim));
      run.check('jobs', !this.#fires.has(due) || isExcused, `The job due at ${due} runs twice`);
      this.#fires.add(due);
    };
    const fire = peer.singleton('job', work, { per: fireMs, overlap: true });
    this.#repeat(process, 'tries', async () => {
      due = (Math.floor(wall() / fireMs) + 1) * fireMs;
      await sleep(due - wall(), { signal });
      await fire(due);
    });
  }
}
