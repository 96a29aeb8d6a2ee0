/** Simulates one lasting network fault, and finds the hosts that get no locks while it lasts. */

import type { Lock } from '../../../src/peer/index.ts';
import type { Sim, SimNode, SimProcess } from '../../../src/sim/index.ts';
import { releaseAtClose } from '../../support/release-at-close.ts';
import { type LastingFault, placements } from './lasting-faults.ts';
import type { Simulator } from './simulator.ts';

export interface FaultOutcome {
  /** The roles of the hosts without locks, except those in `Trial.excused`. */
  lockedOut: readonly string[];
  /** Whether hosts are locked out, and no other host gets locks either. */
  isOutage: boolean;
  hasSplitBrain: boolean;
}

export interface Trial {
  readonly source: 'fixed' | 'dns' | 'kubernetes';
  /** It also selects the placement. */
  readonly seed: number;
  /** The roles that fixed voters do not serve either. */
  readonly excused: readonly string[];
}

/** Each host requests a lock at this interval, and counts as served for three intervals. */
const requestMs = 4_000;

/** With fixed voters, the member that the event `add` starts. */
const addedId = 'added';

export async function simulateFault(
  simulator: Simulator,
  fault: LastingFault,
  trial: Trial,
): Promise<FaultOutcome> {
  const { seed, source } = trial;
  const ids = [...'abcdef'.slice(0, fault.hosts), ...(fault.event === 'add' ? [addedId] : [])];
  const mesh =
    source === 'fixed'
      ? { nodes: ids.map((id, at) => ({ id, votes: at < 3 })) }
      : { nodes: fault.hosts, discovery: { source } };
  const outcome = { lockedOut: [], isOutage: false, hasSplitBrain: false };
  // A refusing firewall breaks the discovery assumption.
  const checks = !fault.parts.some((part) => part.includes('!'));
  const options = { ...mesh, seeds: [seed], checks, shrink: false, timeout: 4_000_000 };
  simulator.listsOnlyOthers = false;
  await simulator.runSim(options, (sim) => {
    return new LastingRun(sim, fault, trial, outcome).play(simulator);
  });
  simulator.firewall = null;
  return outcome;
}

class LastingRun {
  readonly #sim: Sim;
  readonly #fault: LastingFault;
  readonly #trial: Trial;
  readonly #outcome: FaultOutcome;
  /** The hosts that ran when the fault began. */
  readonly #roles = new Map<SimNode, string>();
  readonly #grantedAt = new Map<string, number>();

  constructor(sim: Sim, fault: LastingFault, trial: Trial, outcome: FaultOutcome) {
    this.#sim = sim;
    this.#fault = fault;
    this.#trial = trial;
    this.#outcome = outcome;
  }

  async play(simulator: Simulator): Promise<void> {
    const sim = this.#sim;
    const { event, parts } = this.#fault;
    if (!this.#isFixed) await this.#poll(() => sim.deployment.voters.length === 3, 120_000);
    else if (event === 'add') await sim.node(addedId).stop();
    await sim.sleep(sim.random.between(11_000, 14_000));
    this.#assignRoles();
    const serve = (process: SimProcess): Promise<void> => this.#serve(process);
    if (this.#isFixed) for (const node of sim.nodes) void node.run(serve);
    else sim.deployment.run(serve);
    await sim.sleep(1_000);

    for (const part of parts) this.#inject(part, simulator);
    if (event !== 'nothing') {
      await sim.sleep(sim.random.between(20_000, 35_000));
      await this.#playEvent();
    }
    await sim.sleep(60_000);
    // A bootstrap may still be in progress.
    if (!this.#isFixed) await this.#poll(() => this.#lockedOut.length === 0, 40_000);
    const lockedOut = this.#lockedOut;
    this.#outcome.lockedOut = lockedOut;
    this.#outcome.isOutage = lockedOut.length > 0 && !sim.nodes.some((it) => this.#isServed(it));
  }

  #assignRoles(): void {
    const sim = this.#sim;
    const voters = this.#isFixed ? sim.nodes.slice(0, 3) : sim.deployment.voters;
    const order = placements[(this.#trial.seed - 1) % placements.length] ?? '';
    for (const [at, voter] of voters.entries()) this.#roles.set(voter, order.charAt(at));
    const members = sim.nodes.filter((it) => it.isUp && !voters.includes(it));
    const isByZone = members.length === 3 && !this.#isFixed;
    for (const [at, member] of members.entries()) {
      const index = isByZone
        ? [...'xyz'].findIndex((role) => this.#host(role).zone === member.zone)
        : at;
      this.#roles.set(member, 'mno'.charAt(index));
    }
  }

  #inject(part: string, simulator: Simulator): void {
    const sim = this.#sim;
    const { id } = this.#host(part.slice(-1));
    const action = part.includes('!') ? 'refuse' : 'drop';
    if (part.startsWith('in')) {
      simulator.firewall = { action, matches: ({ to }) => to === id };
    } else if (part.startsWith('out')) {
      simulator.firewall = { action, matches: ({ from }) => from === id };
    } else {
      const other = this.#host(part.charAt(0)).id;
      const pair = [other, id];
      if (part.includes('>')) sim.link(other, id).hold();
      else if (action === 'drop') sim.partition('isolate', { order: pair });
      else {
        simulator.firewall = {
          action,
          matches: ({ from, to }) => pair.includes(from) && pair.includes(to),
        };
        // Reset the open connections.
        sim.partition('isolate', { order: pair, breaks: true }).heal();
      }
    }
  }

  async #playEvent(): Promise<void> {
    const sim = this.#sim;
    const { event } = this.#fault;
    if (event === 'x dies') this.#host('x').crash({ network: 'silent' });
    else if (event === 'add' && this.#isFixed) await sim.node(addedId).restart();
    else if (event === 'add') sim.deployment.add();
    else if (event.endsWith('all')) await this.#update(event === 'replace all' && !this.#isFixed);
    else {
      const how = event.startsWith('crash') ? 'crash' : 'stop';
      await this.#restart(this.#host(event.slice(-1)), how);
    }
  }

  /** Runs a rolling update, which stops at an instance that does not become ready. */
  async #update(replacesHosts: boolean): Promise<void> {
    for (const old of this.#roles.keys()) {
      const next = replacesHosts ? this.#sim.deployment.add() : old;
      const isReady = (): boolean => next.isUp && next.peer.health().ready;
      if (!replacesHosts) await this.#restart(old, 'stop');
      await this.#poll(isReady, 90_000);
      if (!isReady()) return;
      if (replacesHosts) await this.#sim.deployment.remove(old.id);
    }
  }

  async #restart(node: SimNode, how: 'crash' | 'stop'): Promise<void> {
    await node[how]();
    await this.#sim.sleep(2_000);
    await node.restart();
  }

  async #serve({ id, peer, signal, sleep }: SimProcess): Promise<void> {
    peer.on('warning', ({ type }) => {
      if (type === 'two-meshes') this.#outcome.hasSplitBrain = true;
    });
    let own: Lock | undefined;
    while (!signal.aborted) {
      try {
        if (this.#fault.holdsLocks && !own?.held)
          own = releaseAtClose(await peer.acquire(`own-${id}`, { signal }));
        await peer.withLock(`short-${id}`, () => {}, { signal });
        this.#grantedAt.set(id, this.#sim.now);
      } catch {
        // A failed call counts as time without a grant.
      }
      await sleep(requestMs);
    }
  }

  async #poll(isDone: () => boolean, timeoutMs: number): Promise<void> {
    const deadline = this.#sim.now + timeoutMs;
    while (!isDone() && this.#sim.now < deadline) await this.#sim.sleep(500);
  }

  #host(role: string): SimNode {
    for (const [node, given] of this.#roles) if (given === role) return node;
    throw new Error(`No host has the role ${role}`);
  }

  #isServed({ id }: SimNode): boolean {
    return this.#sim.now - (this.#grantedAt.get(id) ?? -Infinity) < 3 * requestMs;
  }

  /** An added host has the role `+`. */
  get #lockedOut(): readonly string[] {
    const unserved = this.#sim.nodes.filter((node) => node.isUp && !this.#isServed(node));
    const roles = unserved.map((node) => this.#roles.get(node) ?? '+');
    return roles.filter((role) => !this.#trial.excused.includes(role)).sort();
  }

  get #isFixed(): boolean {
    return this.#trial.source === 'fixed';
  }
}
