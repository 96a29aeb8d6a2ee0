/**
 * Proposes configuration changes in one run, and tracks which nodes the mesh can afford to lose.
 */

import { ChangeError } from '../../../src/peer/driver/proposals.ts';
import { LockmeshError, type Peer } from '../../../src/peer/index.ts';
import { peerParts } from '../../../src/peer/peer-parts.ts';
import type { MeshState } from '../../../src/protocol/model/configuration.ts';
import type { SimNode } from '../../../src/sim/index.ts';
import { hostOfNode } from '../../../src/sim/scenario/sim-node.ts';
import { urlOf } from '../../../src/sim/world/host.ts';
import { type MeshChange, proposeChange } from '../../support/mesh-change.ts';
import type { Run } from './run.ts';

export interface Target extends Omit<MeshChange, 'quorum' | 'voters'> {
  readonly voters: readonly SimNode[];
  readonly quorum?: number;
  /** Whether the story takes its quorum away before any voter can accept it. */
  readonly isDoomed?: boolean;
}

interface Division {
  readonly voters: readonly string[];
  readonly quorum: number;
  readonly replicas: number;
}

export class Changes {
  /** The longest lease that the mesh may have. */
  leaseMsMax: number;
  /** Whether an operator changes the mesh by restarts. */
  isRolledOut = false;
  /** How many calls of `propose` are open on each node. */
  readonly #open = new Map<SimNode, number>();
  readonly #run: Run;
  readonly #gone = new Set<SimNode>();
  /** Each target, with the epoch that it may become. */
  readonly #targets: (Division & { readonly epoch: number })[] = [];

  constructor(run: Run) {
    this.#run = run;
    this.leaseMsMax = run.mesh.leaseMs;
  }

  get hasBegun(): boolean {
    return this.isRolledOut || this.#open.size > 0;
  }

  /** The nodes that have not left for good. */
  get nodes(): readonly SimNode[] {
    return this.#run.sim.nodes.filter((node) => !hostOfNode.get(node)?.isGone);
  }

  /** The voters in force, in a random order, as the best informed node knows them. */
  get voters(): readonly SimNode[] {
    const [newest] = this.#states.sort((one, other) => other.epoch - one.epoch);
    const voters: readonly string[] = newest?.configuration.voters ?? [];
    return this.#run.random.shuffled(this.nodes.filter(({ id }) => voters.includes(id)));
  }

  /** The other nodes, in a random order. */
  get members(): readonly SimNode[] {
    const { voters } = this;
    return this.#run.random.shuffled(this.nodes.filter((node) => !voters.includes(node)));
  }

  /** Whether one of these nodes is in joint. */
  isJoint(nodes: readonly SimNode[] = this.nodes): boolean {
    return nodes.some(({ peer }) => partsOf(peer).mesh.state.target !== null);
  }

  /** What shows that a change is still under way. */
  get unsettled(): readonly string[] {
    const epoch = Math.max(...this.#states.map((state) => state.epoch));
    return this.nodes.flatMap((node) => {
      const state = partsOf(node.peer).mesh.state;
      if (this.#open.get(node)) return `propose() of ${node.id} is still pending`;
      if (state.target !== null) return `${node.id} is in joint consensus`;
      return state.epoch < epoch ? `${node.id} does not know epoch ${epoch}` : [];
    });
  }

  /** Whether the node has opened or promised a ballot, or is gone. */
  hasPromised(node: SimNode): boolean {
    return this.#gone.has(node) || partsOf(node.peer).core.driver.node.kept !== undefined;
  }

  /** Resolves when the call has ended in any way, or its process has. */
  async propose(target: Target, node: SimNode | undefined = this.voters[0]): Promise<void> {
    if (node === undefined) return;
    const count = (more: number): number => (this.#open.get(node) ?? 0) + more;
    this.#open.set(node, count(1));
    void node.run(async ({ peer, sleep }) => {
      await sleep(0);
      await this.#call(peer, target);
      this.#open.set(node, count(-1));
    });
    await this.#run.sim.until(() => count(0) === 0 || this.#gone.has(node));
  }

  async #call(peer: Peer, { voters: nodes, isDoomed, ...options }: Target): Promise<void> {
    if (nodes.some((node) => this.#gone.has(node))) return;
    const { mesh } = partsOf(peer);
    const voters = nodes.map(({ id }) => id);
    const { replicas = voters.length, quorum = (replicas >> 1) + 1, lease = 0 } = options;
    const { epoch, configuration } = mesh.state;
    if (!isDoomed) this.#targets.push({ voters, replicas, quorum, epoch: epoch + 1 });
    this.leaseMsMax = Math.max(this.leaseMsMax, configuration.leaseMs, lease);
    const urls = Object.fromEntries(voters.map((id) => [id, urlOf(id)]));
    await proposeChange(peer, { ...options, voters: urls }).catch((error: unknown) => {
      const isClosed = error instanceof LockmeshError && error.code === 'ERR_PEER_CLOSED';
      if (!(error instanceof ChangeError) && !isClosed) throw error;
    });
  }

  /** Whether these nodes have a quorum in each configuration that a node has, or may get. */
  areEnough(nodes: readonly SimNode[]): boolean {
    const states = this.#states;
    const oldest = Math.min(...states.map(({ epoch }) => epoch));
    const divisions: readonly Division[] = [
      ...states.map(({ configuration }) => configuration),
      ...this.#targets.filter(({ epoch }) => epoch > oldest),
    ];
    return divisions.every(({ voters, quorum, replicas }) => {
      return (
        nodes.filter(({ id }) => voters.includes(id)).length >= voters.length - replicas + quorum
      );
    });
  }

  /** Crashes a node for good, unless the mesh needs it. No process returns under its id. */
  kill(node: SimNode): void {
    if (!this.areEnough(this.nodes.filter((other) => other !== node))) return;
    this.#gone.add(node);
    const host = hostOfNode.get(node);
    if (host !== undefined) host.isGone = true;
    node.crash({
      network: this.#run.random.pick(['reset', 'reset, tail lost', 'silent'] as const),
    });
  }

  get #states(): MeshState[] {
    return this.nodes.map(({ peer }) => partsOf(peer).mesh.state);
  }
}

function partsOf(peer: Peer) {
  const parts = peerParts.get(peer);
  if (parts === undefined) throw new Error(`The peer ${peer.id} has no parts`);
  return parts;
}
