/** Measures the cost of a bootstrap in Kubernetes. See docs/internals/simulator.md for figures. */

import type { Connection } from '../../../src/peer/runtime/transport.ts';
import type { Sim, SimNode } from '../../../src/sim/index.ts';
import { hostOfNode } from '../../../src/sim/scenario/sim-node.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

type Load = Record<'dials' | 'lists' | 'messages', number>;

interface FoundingLoad {
  pods: number;
  /** Until all pods are ready. */
  cold: Load;
  /** In the first 30 s after the nodes of the voters have failed. Their pods stay listed. */
  loss: Load;
  /** In the 10 s after that. */
  blocked: Load;
}

export async function foundingLoad(pods: number): Promise<FoundingLoad> {
  const none = (): Load => ({ dials: 0, lists: 0, messages: 0 });
  const loads = { pods, cold: none(), loss: none(), blocked: none() };
  let load = loads.cold;
  const play = async (sim: Sim): Promise<void> => {
    const { deployment } = sim;
    const nodes = Array.from({ length: pods }, () => deployment.add());
    for (const node of nodes) meter(node, (what) => load[what]++);
    while (!nodes.every((node) => node.isUp && node.peer.health().ready)) await sim.sleep(250);
    load = loads.loss;
    for (const voter of deployment.voters) voter.crash({ network: 'silent' });
    await sim.sleep(30_000);
    load = loads.blocked;
    await sim.sleep(10_000);
    load = none();
  };
  await runSim({ nodes: 0, discovery: { source: 'kubernetes' }, checks: false, seeds: [1] }, play);
  return loads;
}

/** The counts for which one pod costs over twice as much in the larger mesh. */
export function steepCounts(small: FoundingLoad, large: FoundingLoad): readonly string[] {
  return (['cold', 'loss', 'blocked'] as const).flatMap((phase) =>
    (['dials', 'lists', 'messages'] as const)
      .filter((what) => large[phase][what] / large.pods > (2 * small[phase][what]) / small.pods)
      .map((what) => `${phase} ${what}: ${small[phase][what]}, then ${large[phase][what]}`),
  );
}

/** The peer of the node must not have started. */
function meter(node: SimNode, count: (what: keyof Load) => void): void {
  const { discovery, transport } = hostOfNode.get(node)?.process ?? {};
  if (!discovery || !transport) throw new Error(`${node.id} has no discovery`);
  const { dial, listen } = transport;
  const { list } = discovery;
  const metered = (connection: Connection): Connection => {
    const send = connection.send.bind(connection);
    connection.send = (bytes) => {
      count('messages');
      send(bytes);
    };
    return connection;
  };
  transport.listen = (accept) => listen((connection) => accept(metered(connection)));
  transport.dial = (url) => {
    count('dials');
    return metered(dial(url));
  };
  discovery.list = (...given) => {
    count('lists');
    return list(...given);
  };
}
