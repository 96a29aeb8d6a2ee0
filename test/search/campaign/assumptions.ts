/**
 * Keeps the faults of a rolling update within assumptions A, B and C (section 16). Any fault is
 * allowed until an entire start quorum is starting at the same time. The network then stays healthy
 * until all nodes are ready (A).
 *
 * A removed voter that missed a step of the change counts as starting. Without state files, every
 * crash spares one node that has the mesh state (B).
 *
 * A run wipes disks only if its wall clocks are less than a lease period apart, and its clocks then
 * do not jump (C).
 */

import type { Peer } from '../../../src/peer/index.ts';
import { peerParts } from '../../../src/peer/peer-parts.ts';
import type { MeshState } from '../../../src/protocol/model/configuration.ts';
import type { Fault, SimNode } from '../../../src/sim/index.ts';
import { runStateOfSim } from '../../../src/sim/scenario/sim.ts';
import type { RunState } from '../../../src/sim/state/run-state.ts';
import { type Release, startQuorumOf } from './release.ts';
import type { Run } from './run.ts';

export class Assumptions {
  /** The release of each node that runs, or that its supervisor starts again. */
  readonly releases: Map<SimNode, Release> = new Map();
  /** Whether the run has no random fault. */
  isCalm = false;
  /** Whether a voter may lose its disk. Assumption C then needs clocks that agree. */
  readonly wipes: boolean;
  readonly #run: Run;
  readonly #runState: RunState;
  readonly #ready = new WeakSet<Peer>();
  /** Whether a random crash may complete a start quorum. That costs the run its other faults. */
  readonly #crashesQuorums: boolean;
  #isSheltered = false;

  constructor(run: Run) {
    const { mesh, random, sim } = run;
    const runState = runStateOfSim.get(sim);
    if (runState === undefined) throw new Error('The simulation has no run state');
    this.#run = run;
    this.#runState = runState;
    const clocksAgree = mesh.clocks.every(({ offsetMs }) => Math.abs(offsetMs) < mesh.leaseMs / 2);
    this.wipes = mesh.hasDisk && clocksAgree && random.chance(0.4);
    this.#crashesQuorums = random.chance(0.5);
    runState.faultSchedule.admits = (fault) => this.#admits(fault);
    for (const node of sim.nodes) {
      void node.run(({ peer }) => peer.ready().then(() => this.#ready.add(peer), ignore));
    }
  }

  get running(): readonly SimNode[] {
    return [...this.releases.keys()];
  }

  /** Whether the running process has been ready. */
  hasStarted(node: SimNode): boolean {
    return node.isUp && this.#ready.has(node.peer);
  }

  /** Whether a story may delay and cut links now. */
  get mayDisturb(): boolean {
    this.#isSheltered &&= !this.running.every((node) => this.hasStarted(node));
    return !this.#isSheltered;
  }

  /** Whether a start quorum would have no voter that is sure to know the mesh. */
  isRisky(node: SimNode, release: Release | undefined = this.releases.get(node)): boolean {
    const nodes = [...new Set([...this.running, node])];
    const starting = nodes.filter((other) => other === node || !this.hasStarted(other));
    const unsure = nodes.filter((other) => starting.includes(other) || this.#isLeftBehind(other));
    return starting.some((other) => {
      const wish = other === node ? release : this.releases.get(other);
      if (wish === undefined) return false;
      return unsure.filter(({ id }) => wish.voters.includes(id)).length >= startQuorumOf(wish);
    });
  }

  /** The process of a node is about to end, or to begin. */
  onRestart(node: SimNode, release?: Release): void {
    if (this.isRisky(node, release)) this.shelter();
    if (node.isUp) this.#ready.delete(node.peer);
  }

  /** Ends all faults. None begins until all nodes are ready. */
  shelter(): void {
    this.#isSheltered = true;
    this.#runState.faults.healAll();
  }

  /** Whether the node may crash now. If so, the caller must crash it. */
  admitsCrash(node: SimNode): boolean {
    if (!this.releases.has(node)) return false;
    if (this.isRisky(node)) {
      const remembers = this.#run.mesh.hasDisk && !this.wipes;
      const isKnown = this.running.some((other) => {
        return other !== node && this.hasStarted(other) && !this.#isLeftBehind(other);
      });
      if (!this.#crashesQuorums || !(remembers || isKnown)) return false;
    }
    this.onRestart(node);
    return true;
  }

  #admits(fault: Fault): boolean {
    const { mesh, sim } = this.#run;
    if (this.isCalm || !this.mayDisturb) return false;
    if (fault.do === 'crash' || fault.do === 'stop') return this.admitsCrash(sim.node(fault.host));
    // The swarm draws its jumps for the first lease, and trusts each disk.
    const needsClocks = this.wipes || sim.mesh.lease > mesh.leaseMs;
    return !needsClocks || (fault.do !== 'jump' && fault.do !== 'strobe');
  }

  /** Whether a removed voter has missed a step of the change. */
  #isLeftBehind(node: SimNode): boolean {
    const own = stateOf(node);
    return this.running.some((other) => {
      const state = stateOf(other);
      if (own === undefined || state === undefined) return false;
      const isNewer = (state.epoch - own.epoch || state.ballot - own.ballot) > 0;
      return isNewer && !(state.target ?? state.configuration).voters.some((id) => id === node.id);
    });
  }
}

export function stateOf(node: SimNode): MeshState | undefined {
  return node.isUp ? peerParts.get(node.peer)?.mesh.state : undefined;
}

function ignore(): void {}
