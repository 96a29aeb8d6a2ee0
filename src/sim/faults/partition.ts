/** Computes which link directions each partition shape blocks. */

import type { Shape } from './fault.ts';

/** A blocked link direction, as a pair of host indices. */
export type Cut = readonly [from: number, to: number];

/**
 * Returns the link directions that a partition blocks.
 *
 * @param order the host indices, in the order in which the shape is applied to them
 */
export function cutsOf(shape: Shape, order: readonly number[]): readonly Cut[] {
  const count = order.length;
  switch (shape) {
    case 'halves':
      return between(order.slice(0, count >> 1), order.slice(count >> 1));
    case 'minority': {
      const few = Math.max(1, (count - 1) >> 1);
      return between(order.slice(0, few), order.slice(few));
    }
    case 'isolate':
    case 'swizzle':
      return between(order.slice(0, 1), order.slice(1));
    case 'bridge': {
      const rest = order.slice(1);
      return between(rest.slice(0, rest.length >> 1), rest.slice(rest.length >> 1));
    }
    case 'ring':
      return ring(order);
    case 'one-way':
      return oneWay(order.slice(0, count >> 1), order.slice(count >> 1));
  }
}

/**
 * Returns the cuts for each stage of `swizzle`. Each stage isolates one more host, while the hosts
 * of the earlier stages stay isolated.
 */
export function stagesOf(order: readonly number[]): readonly (readonly Cut[])[] {
  return order.map((each) =>
    between(
      [each],
      order.filter((other) => other !== each),
    ),
  );
}

function between(left: readonly number[], right: readonly number[]): readonly Cut[] {
  return [...oneWay(left, right), ...oneWay(right, left)];
}

function oneWay(left: readonly number[], right: readonly number[]): readonly Cut[] {
  return left.flatMap((from) => right.map((to): Cut => [from, to]));
}

/**
 * Returns the cuts that arrange the hosts in a ring. Each host can reach only its nearest neighbors
 * on both sides, just enough to form a majority with them.
 */
function ring(order: readonly number[]): readonly Cut[] {
  const count = order.length;
  const reach = Math.ceil((count >> 1) / 2);
  return order.flatMap((from, at) =>
    order.flatMap((to, other): Cut[] => {
      const apart = Math.abs(at - other);
      return Math.min(apart, count - apart) > reach ? [[from, to]] : [];
    }),
  );
}
