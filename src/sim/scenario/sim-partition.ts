/** Implements `sim.partition()`, which turns node groups or a named shape into network faults. */

import type { Fault, Shape } from '../faults/fault.ts';
import { shapes } from '../faults/fault-catalogue.ts';
import { booleanOf, msOf, wordOf } from '../input/argument-checks.ts';
import type { RunState } from '../state/run-state.ts';

/** Options for {@link Sim.partition}. */
export interface SimPartitionOptions {
  /**
   * Whether connections across the partition break immediately, so that both sides notice.
   * Otherwise they just stop delivering messages, and the peers have to detect the failure.
   *
   * @default false
   */
  readonly breaks?: boolean | undefined;
  /**
   * Interval at which the partition turns on and off, in milliseconds. This option requires a named
   * partition shape other than `swizzle`, and cannot be used with an explicit list of node groups.
   *
   * @default the partition stays on
   */
  readonly every?: number | undefined;
  /**
   * Duration of the partition, in milliseconds. Required for the `swizzle` shape.
   *
   * @default until it is healed
   */
  readonly for?: number | undefined;
  /**
   * The ids or indices of the nodes to partition. Their order determines where each node goes in
   * the shape. For example, `isolate` cuts off the first node. Nodes that you do not list are not
   * affected.
   *
   * @default all nodes, in their original order
   */
  readonly order?: readonly (string | number)[] | undefined;
}

/** A partition created by `sim.partition`. */
export interface SimPartition {
  /** Ends the partition. Further calls do nothing. */
  heal(): void;
}

/** A partition's layout, as either explicit groups or a named shape. Nodes are given by index. */
interface PartitionLayout {
  readonly groups: readonly (readonly number[])[] | null;
  readonly shape: Shape | null;
  readonly order: readonly number[];
}

/** @throws `TypeError` for invalid options */
export function beginPartition(
  runState: RunState,
  { groups, shape, order }: PartitionLayout,
  options: SimPartitionOptions,
): SimPartition {
  const { breaks = false, every = 0 } = options;
  booleanOf('partition', breaks, 'breaks');
  const forMs = Math.round(msOf('partition', options.for ?? 0, 'for'));
  const periodMs = Math.round(msOf('partition', every, 'every'));
  const faults: Fault[] = [];
  if (groups !== null) {
    if (periodMs > 0) {
      throw new TypeError(
        'Cannot partition: the "every" option cannot be used with a list of groups. ' +
          'Remove the option, or pass a named shape instead',
      );
    }
    faults.push(...faultsBetween(groups, breaks));
  } else if (shape !== null) {
    requireShape(shape, forMs);
    faults.push({ do: 'partition', shape, order, breaks, periodMs, forMs });
  }
  const ends = faults.map((fault) => runState.begin(fault));
  const heal = (): void => {
    for (const end of ends.splice(0)) end();
  };
  if (options.for !== undefined) runState.later(forMs, heal);
  return { heal };
}

function requireShape(shape: Shape, forMs: number): void {
  wordOf('partition', shape, { what: 'the shape', of: shapes.toSorted() });
  if (shape === 'swizzle' && forMs === 0) {
    throw new TypeError(
      'Cannot partition: the swizzle shape requires a duration in the "for" option',
    );
  }
}

/** Returns the faults that block all traffic between different groups. */
function faultsBetween(groups: readonly (readonly number[])[], breaks: boolean): readonly Fault[] {
  return groups.flatMap((group, at) => {
    const others = groups.filter((_, other) => other !== at).flat();
    return group.flatMap((from) => {
      return others.flatMap((to): Fault[] => {
        const hold: Fault = { do: 'hold', from, to, forMs: 0 };
        const shouldReset = breaks && from < to;
        return shouldReset ? [{ do: 'reset', a: from, b: to, toldMs: [0, 0] }, hold] : [hold];
      });
    });
  });
}
