/** A simulated operator that updates peers with fixed IDs, one node at a time (section 16). */

import type { SimNode, SimProcess } from '../../../src/sim/index.ts';
import { slowestMs } from '../../support/slowest-delay.ts';
import { Assumptions, stateOf } from './assumptions.ts';
import { meshOptionsOf, peerOptionsOf, type Release, startQuorumOf } from './release.ts';
import type { Run } from './run.ts';
import { Schedulers } from './schedulers.ts';
import { traffic } from './traffic.ts';

export const rolloutGoals = [
  'a cold start with mixed options ended',
  'a full stop ended with other voters',
  'a lock was held through a rollout',
  'a removed voter got a lock',
  'a rollback began after the change',
  'a rollback began before the change',
  'a rollback began in joint',
  'a rollout allowed or forbade stealing',
  'a rollout made the lease longer',
  'a rollout made the lease shorter',
  'a rollout moved a voter',
  'a rollout replaced one voter',
  'a rollout set another maxClockDrift',
  'a rollout set another quorum',
  'a rollout set other replicas',
  'a rollout turned members off',
  'a rollout turned members on',
  'a rollout went from 1 to 3 voters',
  'a rollout went from 3 to 1 voters',
  'a rollout went from 3 to 5 voters',
  'a rollout went from 5 to 3 voters',
  'a voter restarted in joint with its state file',
  'a voter restarted in joint without a state file',
  'a voter with members was ready within a quarter of a lease',
  'a wish without a majority changed nothing',
] as const;

export type RolloutGoal = (typeof rolloutGoals)[number];

/** For how many leases random faults begin, and how many leases one wait may take in all. */
export const faultyLeases = 8;
const patientLeases = faultyLeases + 14;

/** The longest pause between two dials. */
const redialMsMax = 5_000;

interface RollOptions {
  /** Ends the rollout before a step if it returns `true`. */
  readonly isGivenUp?: () => boolean;
  /** Whether the removed voters run on. */
  readonly keepsRemoved?: boolean;
}

export class Operator {
  readonly run: Run;
  readonly first: Release;
  readonly assumptions: Assumptions;
  /** Whether no lock may be lost from now on. */
  keepsLocks: boolean;
  /** The last release that was in force. */
  #settled: Release;
  #texts = 0;
  #jobs: Schedulers | undefined;
  readonly #ending = new AbortController();

  /** @param calmShare how many of the story's runs have no random fault */
  constructor(run: Run, calmShare: number) {
    const { changes, mesh, random, sim } = run;
    const up = sim.nodes.filter(({ isUp }) => isUp);
    const ids = up.map(({ id }) => id).join('');
    this.run = run;
    this.first = {
      ...{ voters: ids.slice(0, mesh.voters), members: ids.slice(mesh.voters), moved: '' },
      ...{ allowSteal: true, lease: sim.mesh.lease, maxClockDrift: 0.01, quorum: 'majority' },
      replicas: undefined,
    };
    this.#settled = this.first;
    this.assumptions = new Assumptions(run);
    this.assumptions.isCalm = random.chance(calmShare);
    this.keepsLocks = this.assumptions.isCalm && slowestMs(mesh.latency) <= mesh.leaseMs / 20;
    for (const node of up) this.assumptions.releases.set(node, this.first);
    changes.isRolledOut = true;
    changes.leaseMsMax = Math.max(changes.leaseMsMax, this.first.lease);
  }

  /** Plays `action` while each node holds a lock, beside random calls and the records of a job. */
  async underLoad(action: () => Promise<void>): Promise<void> {
    const { run } = this;
    const { random, sim } = run;
    const check = run.check.bind(run);
    if (random.chance(0.4)) {
      this.#jobs = new Schedulers({ sim, periodMs: 1_000, faultLevel: 'harsh', check });
      for (const node of sim.nodes) void node.run(this.#jobs.serve);
    }
    // With a job, only the end of the run looks for leaks.
    run.otherRounds = this.#jobs === undefined ? 1 : Infinity;
    for (const node of sim.nodes) void node.run((process) => this.#hold(process));
    const load = async (): Promise<void> => {
      for (let left = 4; left > 0 && !this.#ending.signal.aborted; left -= 1) {
        await traffic(run, run.leases(3));
      }
    };
    const loaded = load();
    await run.pass(0.1, 1);
    await action();
    this.#ending.abort();
    await loaded;
    await this.#jobs?.repeat(random.pick(this.assumptions.running));
    this.#jobs?.judge();
  }

  /** Added voters start first, and removed voters stop last. */
  async roll(release: Release, options: RollOptions = {}): Promise<void> {
    const { isGivenUp = () => false, keepsRemoved = false } = options;
    const { random, sim } = this.run;
    const { releases, running } = this.assumptions;
    const nodesOf = (ids: string): SimNode[] => [...ids].map((id) => sim.node(id));
    const [voters, members] = [nodesOf(release.voters), nodesOf(release.members)];
    const leaving = running.filter((node) => ![...voters, ...members].includes(node));
    const voting = running.filter((node) => !releases.get(node)?.members.includes(node.id));
    const removed = voting.filter((node) => !voters.includes(node));
    const needsRemoved = 2 * removed.length >= voting.length;
    const staying = running.filter((node) => {
      return !leaving.includes(node) || (needsRemoved && removed.includes(node));
    });
    const isNew = (node: SimNode): boolean => !running.includes(node);
    const order = [...voters.filter(isNew), ...random.shuffled(staying), ...members.filter(isNew)];
    for (const node of order.filter((each) => releases.get(each) !== release)) {
      if (isGivenUp()) return;
      await this.replace(node, release);
      await this.run.pass(0, random.pick([0, 0.05, 0.8]));
    }
    // A mesh can stay in joint until each voter of the target runs (rule 16.4).
    const targets = voters.flatMap((node) => stateOf(node)?.target?.voters ?? []);
    const isNeeded = leaving.some(({ id }) => targets.some((voter) => voter === id));
    if (needsRemoved || keepsRemoved || random.chance(0.5) || isNeeded) {
      await this.#poll(() => (isGivenUp() ? '' : this.#lateVoters(release)));
    }
    for (const node of keepsRemoved || isGivenUp() ? [] : leaving) await this.remove(node);
  }

  /** One step of a rollout: restarts or adds a node, and waits until it is ready. */
  async replace(node: SimNode, release: Release): Promise<void> {
    await this.restart(node, release);
    await this.until(`${node.id} is not ready`, () => {
      return this.assumptions.hasStarted(node) || this.#isRefused(node, release);
    });
  }

  /**
   * Whether the voters have completed the change and must refuse this removed voter. A fault that
   * disconnects all removed voters for a lease turns `members` off again (rule 16.10).
   */
  #isRefused(node: SimNode, release: Release): boolean {
    const { members, voters } = release;
    if (this.assumptions.isCalm || members !== '' || voters.includes(node.id)) return false;
    return [...voters].every((id) => {
      const voter = this.run.sim.node(id);
      return this.assumptions.hasStarted(voter) && problemOf(voter, release) === undefined;
    });
  }

  /** Restarts or adds one node, once that does not depend on the network alone. */
  async restart(node: SimNode, release: Release): Promise<void> {
    const { assumptions, run } = this;
    const mayGo = (): boolean =>
      startQuorumOf(release) === 1 || !assumptions.isRisky(node, release);
    await this.until(`${node.id} cannot restart, because other nodes are not ready`, mayGo);
    if (node.isUp) void this.#jobs?.fire(run.random.pick(assumptions.running), this.#texts++);
    await this.start(node, release);
  }

  /** Restarts or adds one node at once. */
  async start(node: SimNode, release: Release): Promise<void> {
    const { assumptions, run } = this;
    const { changes, random } = run;
    changes.leaseMsMax = Math.max(changes.leaseMsMax, release.lease);
    // The restart of a single voter costs all locks.
    if (stateOf(node)?.configuration.replicas === 1) this.keepsLocks = false;
    if (release.voters.length === 1) this.keepsLocks = false;
    assumptions.onRestart(node, release);
    assumptions.releases.set(node, release);
    this.#noteRestart(node);
    if (assumptions.wipes && node.isUp && random.chance(0.5)) {
      node.crash({ disk: 'wiped', network: 'reset' });
    }
    await node.restart({ peer: peerOptionsOf(release, node.id) });
  }

  async remove(node: SimNode): Promise<void> {
    this.assumptions.releases.delete(node);
    await node.remove();
  }

  /** Kills a process and starts it again, unless that would break an assumption. */
  crash(node: SimNode): void {
    const { assumptions, run } = this;
    if (!node.isUp || !assumptions.admitsCrash(node)) return;
    this.keepsLocks = false;
    this.#noteRestart(node);
    const network = run.random.pick(['reset', 'reset, tail lost', 'silent'] as const);
    const disk = run.random.pick(['last write kept', 'last write lost'] as const);
    node.crash({ network, disk: assumptions.wipes ? 'wiped' : disk });
    void node.restart();
  }

  get isJoint(): boolean {
    return this.assumptions.running.some((node) => stateOf(node)?.target);
  }

  /** Whether some node has the voters and the options of a release, apart from `members`. */
  isInForce(release: Release): boolean {
    return this.assumptions.running.some((node) => {
      // A starting peer reports its desired configuration.
      if (!this.assumptions.hasStarted(node)) return false;
      return differences(node, release).every((option) => option === 'members');
    });
  }

  /** Ends all faults. Then all nodes must report the release, and see each voter vote. */
  async converge(release: Release): Promise<void> {
    this.run.sim.heal();
    await this.settle(release);
  }

  /** The same, while the faults go on. */
  async settle(release: Release): Promise<void> {
    const problems = (): string[] => {
      return this.assumptions.running.flatMap((node) => problemOf(node, release) ?? []);
    };
    await this.#poll(() => problems().join('; '));
    for (const goal of goalsOf(this.#settled, release)) this.reach(goal);
    this.reach('a lock was held through a rollout', this.keepsLocks && this.#settled !== release);
    this.#settled = release;
  }

  reach(goal: RolloutGoal, isReached = true): void {
    if (isReached) this.run.sim.sometimes(goal);
  }

  /** Fails the run if the wait lasts for longer than the faults, and some leases. */
  async until(problem: string, isOver: () => boolean): Promise<void> {
    const { run } = this;
    await run.sim.until(isOver, { timeout: this.#patienceMs }).catch(() => {
      run.check('liveness', false, `After ${this.#patienceMs} ms of a rollout: ${problem}`);
    });
  }

  get #patienceMs(): number {
    return patientLeases * this.run.changes.leaseMsMax + 2 * redialMsMax;
  }

  async #poll(problem: () => string): Promise<void> {
    const { run } = this;
    const endMs = run.sim.now + this.#patienceMs;
    for (let left = problem(); left !== ''; left = problem()) {
      const message = `After ${this.#patienceMs} ms of a rollout: ${left}`;
      run.check('liveness', run.sim.now < endMs, message);
      await run.pass(0.1, 0.1);
    }
  }

  /** A removed voter may stop when the new voters report their list. */
  #lateVoters({ voters }: Release): string {
    const isLate = (id: string): boolean => {
      const node = this.run.sim.node(id);
      const status = this.assumptions.hasStarted(node) ? node.peer.status() : undefined;
      return status?.change !== null || status.voters.map((voter) => voter.id).join('') !== voters;
    };
    const late = [...voters].filter(isLate);
    return late.length === 0 ? '' : `${late.join(' ')} do not report the voters ${voters}`;
  }

  #noteRestart(node: SimNode): void {
    const state = stateOf(node);
    if (!state?.target || !state.configuration.voters.some((id) => id === node.id)) return;
    const { assumptions, run } = this;
    if (!run.mesh.hasDisk) this.reach('a voter restarted in joint without a state file');
    else this.reach('a voter restarted in joint with its state file', !assumptions.wipes);
  }

  /** Each process holds a lock of its own, until it stops. */
  async #hold({ id, peer, signal: stopping, sleep }: SimProcess): Promise<void> {
    const signal = AbortSignal.any([stopping, this.#ending.signal]);
    await peer.ready().catch(() => {});
    const lock = await peer.acquire(`held by ${id}`, { signal }).catch(() => undefined);
    if (lock === undefined) return;
    await sleep(3_600_000, { signal: AbortSignal.any([signal, lock.signal]) }).catch(() => {});
    const message = `${id} lost its lock in a calm rollout: ${lock.signal.reason}`;
    this.run.check('survival', lock.held || signal.aborted || !this.keepsLocks, message);
    await lock.release();
  }
}

/** The options in force on a node that are not those of the release. */
function differences(node: SimNode, release: Release): readonly string[] {
  const own = new Map(Object.entries(stateOf(node)?.configuration ?? {}));
  const wished = Object.entries(meshOptionsOf(release));
  return wished.filter(([name, value]) => `${own.get(name)}` !== `${value}`).map(([name]) => name);
}

function problemOf(node: SimNode, release: Release): string | undefined {
  if (!node.isUp) return `${node.id} is down`;
  const { change, quorum, replicas, state, voters } = node.peer.status();
  if (state !== 'ready') return `${node.id} is ${state}`;
  if (change !== null) return `${node.id} is in a change`;
  const wished = meshOptionsOf(release);
  const voting = voters.map((voter) => (voter.state === 'voting' ? voter.id : `(${voter.id})`));
  const seen = `${quorum} of ${replicas} of ${voting}`;
  if (seen !== `${wished.quorum} of ${wished.replicas} of ${wished.voters}`) {
    return `${node.id} reports ${seen}`;
  }
  const others = differences(node, release);
  return others.length === 0 ? undefined : `${node.id} has a different ${others.join(', ')}`;
}

function goalsOf(old: Release, next: Release): readonly RolloutGoal[] {
  const [from, to] = [old.voters.length, next.voters.length];
  const added = [...next.voters].filter((id) => !old.voters.includes(id));
  const cases: Partial<Record<RolloutGoal, boolean>> = {
    'a rollout allowed or forbade stealing': old.allowSteal !== next.allowSteal,
    'a rollout made the lease longer': old.lease < next.lease,
    'a rollout made the lease shorter': old.lease > next.lease,
    'a rollout moved a voter': old.moved !== next.moved,
    'a rollout replaced one voter': from === to && added.length === 1,
    'a rollout set another maxClockDrift': old.maxClockDrift !== next.maxClockDrift,
    'a rollout set another quorum': old.quorum !== next.quorum,
    'a rollout set other replicas': old.replicas !== next.replicas,
    'a rollout turned members off': old.members !== '' && next.members === '',
    'a rollout turned members on': old.members === '' && next.members !== '',
  };
  const resized = `a rollout went from ${from} to ${to} voters`;
  return rolloutGoals.filter((goal) => cases[goal] === true || goal === resized);
}
