/** The bootstraps into which the fault sweep injects faults. */

import type { Sim, SimOptions } from '../../../src/sim/index.ts';
import { hostOfNode } from '../../../src/sim/scenario/sim-node.ts';
import { allowTwoMeshes } from '../../support/rule-checks/run-checks.ts';
import { isReady } from '../campaign/deployed-run.ts';
import { acrossHosts, close, type Faults, onOneHost, restart } from './faults.ts';
import type { Workload } from './workload.ts';

interface Source {
  readonly options: SimOptions;
  readonly faults: Faults;
  /** Each peer must get a free lock within this time after the last fault. */
  readonly recoveryMs: number;
  /** Whether the survivors keep their locks through a bootstrap (rule 13.17). */
  readonly keepsLocks: boolean;
}

export interface Scope {
  readonly name: string;
  readonly source: Source;
  /** The size of the mesh that runs, and holds locks, before `begin`. */
  readonly nodes: number;
  /** Runs before the first step that can have a fault. */
  prepare?(sim: Sim, workload: Workload): Promise<void>;
  begin(sim: Sim): Promise<unknown>;
}

const directory: Source = {
  options: { discovery: { source: 'folder' }, network: 'loopback', peer: { allowSteal: true } },
  faults: onOneHost,
  recoveryMs: 2_500,
  keepsLocks: true,
};

/** The delay only just covers the lag and the cache. The defaults would add idle time. */
const dns: Source = {
  options: {
    discovery: { source: 'dns', lag: 2_000, cache: 2_000 },
    network: 'local',
    peer: { discoveryDelay: 4_000 },
  },
  faults: acrossHosts,
  recoveryMs: 45_000,
  keepsLocks: false,
};

const kubernetes: Source = {
  ...dns,
  options: { discovery: { source: 'kubernetes' }, network: 'local' },
};

export const scopes: readonly Scope[] = [
  { name: 'directory-cold-start', source: directory, nodes: 0, begin: startTwo },
  { name: 'directory-voter-of-2', source: directory, nodes: 2, begin: replaceQuorum },
  { name: 'directory-two-of-4', source: directory, nodes: 4, begin: killQuorum },
  { name: 'directory-hand-over', source: directory, nodes: 2, begin: handOver },
  { name: 'dns-cold-start', source: dns, nodes: 0, begin: startTwo },
  { name: 'dns-two-of-4', source: dns, nodes: 4, begin: killQuorum },
  { name: 'dns-hand-over', source: dns, nodes: 2, begin: handOver },
  { name: 'dns-split-brain', source: dns, nodes: 1, prepare: splitBrain, begin: reunite },
  { name: 'kubernetes-cold-start', source: kubernetes, nodes: 0, begin: startTwo },
  { name: 'kubernetes-voter-restarts', source: kubernetes, nodes: 2, begin: restartVoters },
  { name: 'kubernetes-two-of-4', source: kubernetes, nodes: 4, begin: killQuorum },
];

async function startTwo(sim: Sim): Promise<void> {
  await Promise.all([start(sim, 1), start(sim, 1)]);
}

async function killQuorum({ deployment }: Sim): Promise<void> {
  for (const { id } of deployment.voters.slice(0, 2)) deployment.kill(id, { network: 'reset' });
}

async function replaceQuorum(sim: Sim): Promise<void> {
  await Promise.all([killQuorum(sim), start(sim, 100)]);
}

/** The vote moves while a new peer looks for a mesh. */
async function handOver(sim: Sim): Promise<void> {
  await Promise.all([...sim.deployment.voters.map((node) => close(sim, node)), start(sim, 1)]);
}

async function restartVoters(sim: Sim): Promise<void> {
  await Promise.all(sim.deployment.voters.map((node) => restart({ node, sim })));
}

function start(sim: Sim, boot: number): Promise<void> {
  sim.deployment.add({ boot });
  return sim.sleep(boot + 10);
}

/** Breaks the assumption of discovery: a new, isolated peer is listed only to itself. */
async function splitBrain(sim: Sim, workload: Workload): Promise<void> {
  const { deployment } = sim;
  allowTwoMeshes(sim, 600_000);
  deployment.isolate(['a']);
  const node = deployment.add({ boot: 1 });
  await sim.until(() => node.isUp);
  const source = hostOfNode.get(node)?.process.discovery;
  if (source === undefined) throw new Error(`${node.id} has no discovery source`);
  const { list } = source;
  source.list = async (...args) => ({ ...(await list(...args)), list: source.addressesOf('') });
  await sim.until(() => isReady(node));
  await workload.hold(node, 'own-a');
  source.list = list;
}

function reunite(sim: Sim): Promise<void> {
  sim.heal();
  return sim.sleep(15_000);
}
