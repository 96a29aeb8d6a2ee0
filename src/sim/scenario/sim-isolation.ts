/** Partitions a zone or a group of nodes, including machines that are added in the meantime. */

import type { Host } from '../world/host.ts';
import type { Link } from '../world/link.ts';
import type { World } from '../world/world.ts';
import type { SimNodeName } from './sim-node.ts';

/** The name of a zone, or a list of nodes. */
export type SimGroup = string | readonly SimNodeName[];

/** Options for {@link SimDeployment.isolate}. */
export interface SimIsolateOptions {
  /**
   * Duration of the partition, in milliseconds.
   *
   * @default until `sim.heal()`
   */
  readonly for?: number | undefined;
  /**
   * The other side of the partition.
   *
   * @default all other instances
   */
  readonly from?: SimGroup | undefined;
  /**
   * Whether to simulate a firewall that resets existing connections and refuses new ones. If
   * `false`, the other side of the partition simply stops responding.
   *
   * Setting this to `true` can cause split brain, because peers that use `discover` treat a refused
   * connection as a sign that the other peer is no longer running.
   *
   * @default false
   */
  readonly refuses?: boolean | undefined;
}

interface Isolation {
  isInside(host: Host): boolean;
  isOutside(host: Host): boolean;
  readonly refuses: boolean;
}

/** Starts the partition, and returns a function that ends it. */
export function isolate(world: World, { isInside, isOutside, refuses }: Isolation): () => void {
  const { hosts, network } = world;
  const cuts: Link[] = [];
  const crossesOutward = (from: string, to: string): boolean => {
    const one = hosts.get(from);
    const other = hosts.get(to);
    if (one === undefined || other === undefined) return false;
    return isInside(one) && !isInside(other) && isOutside(other);
  };
  const cut = (link: Link): void => {
    if (!crossesOutward(link.from, link.to) && !crossesOutward(link.to, link.from)) return;
    cuts.push(link);
    if (refuses) link.refuse();
    else link.hold();
  };
  for (const link of [...network.links()]) cut(link);
  if (refuses) for (const { from, to } of cuts) network.reset(from, to, [0, 0]);
  network.onLink.add(cut);
  return () => {
    network.onLink.delete(cut);
    for (const link of cuts) {
      if (refuses) link.accept();
      else link.release();
    }
  };
}
