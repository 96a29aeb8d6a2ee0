/** Firewall rules that refuse connections. Each rule lasts until `sim.heal()`. */

import assert from 'node:assert/strict';
import type { Sim, SimNode } from '../../../src/sim/index.ts';
import { runStateOfSim } from '../../../src/sim/scenario/sim.ts';
import type { Link, Parcel } from '../../../src/sim/world/link.ts';

/**
 * What happens to open connections. They time out with a plain `reject`, because TCP ignores its
 * ICMP errors once it is connected. `reset` is `reject with tcp reset`.
 */
export type Rejection = 'reject' | 'reset';

/** Separates these nodes from all others, including those that are added later. */
export function partition(sim: Sim, nodes: readonly SimNode[], rejection: Rejection): void {
  const ids = nodes.map(({ id }) => id);
  if (rejection === 'reset') return sim.deployment.isolate(ids, { refuses: true });
  const isHandshake = ({ kind }: Parcel): boolean => kind === 'dial' || kind === 'answer';
  addRule(sim, `a firewall rejects packets between ${ids} and all others`, (link) => {
    if (ids.includes(link.from) === ids.includes(link.to)) return;
    link.refuse();
    link.holdEach(isHandshake);
  });
}

/** Refuses new connections to these nodes. Their open and outbound connections still work. */
export function closePorts(sim: Sim, nodes: readonly SimNode[]): void {
  const ids = nodes.map(({ id }) => id);
  addRule(sim, `the ports of ${ids} are closed`, (link) => {
    if (ids.includes(link.to) && link.from !== link.to) link.refuse();
  });
}

/** Applies a rule to each present and future link between instances. */
function addRule(sim: Sim, what: string, apply: (link: Link) => void): void {
  const runState = runStateOfSim.get(sim) ?? assert.fail('The simulation has no network');
  const { world } = runState;
  const links: Link[] = [];
  const onLink = (link: Link): void => {
    if (!world.hosts.has(link.from) || !world.hosts.has(link.to)) return;
    links.push(link);
    apply(link);
  };
  for (const link of [...world.network.links()]) onLink(link);
  world.network.onLink.add(onLink);
  runState.trail.note(what);
  const endFault = world.onFault(() => ({ what, hosts: [], lasts: true }));
  runState.registerFault(() => {
    endFault();
    world.network.onLink.delete(onLink);
    for (const link of links) link.heal();
  });
}
