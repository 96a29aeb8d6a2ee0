/** Partitions as the author of a scenario sees them. */

import type { Fault, Shape } from '../faults/fault.ts';
import { booleanOf, msOf, refuse, wordOf } from '../refusals.ts';
import type { RunState } from '../run/run-state.ts';

/** How a partition is made, and for how long. */
export interface SimPartitionOptions {
  /**
   * Whether the connections across the partition break at once, and both ends notice. Otherwise
   * they go silent, and the peers must detect that.
   *
   * @default false
   */
  readonly breaks?: boolean | undefined;
  /**
   * Turns the partition on and off. Each phase lasts this many milliseconds. Works with all
   * shapes except `swizzle`, but not with groups.
   *
   * @default the partition stays on
   */
  readonly every?: number | undefined;
  /**
   * How long the partition lasts, in milliseconds. Required for the shape `swizzle`.
   *
   * @default until it is healed
   */
  readonly for?: number | undefined;
  /**
   * The nodes of a shape in order, by id or index. Other nodes are not part of the partition.
   *
   * @default the order of the nodes
   */
  readonly order?: readonly (string | number)[] | undefined;
}

/** A partition that `sim.partition` has created. */
export interface SimPartition {
  /** Ends the partition. Further calls do nothing. */
  heal(): void;
}

/** The groups or the shape of a partition. Nodes are given by index. */
interface Division {
  readonly groups: readonly (readonly number[])[] | null;
  readonly shape: Shape | null;
  readonly order: readonly number[];
}

// A record, so that a shape that is missing here does not compile.
const shapes: Readonly<Record<Shape, true>> = Object.freeze({
  bridge: true,
  halves: true,
  isolate: true,
  minority: true,
  'one-way': true,
  ring: true,
  swizzle: true,
});

/** @throws `TypeError` for invalid options */
export function beginPartition(
  runState: RunState,
  { groups, shape, order }: Division,
  options: SimPartitionOptions,
): SimPartition {
  const { breaks = false, every = 0 } = options;
  booleanOf('partition', breaks, 'breaks');
  const forMs = Math.round(msOf('partition', options.for ?? 0, 'for'));
  const periodMs = Math.round(msOf('partition', every, 'every'));
  const faults: Fault[] = [];
  if (groups !== null) {
    if (periodMs > 0) refuse('partition', '`every` needs a shape, not groups', every);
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
  const names: readonly string[] = Object.keys(shapes);
  wordOf('partition', shape, {
    what: 'the shape',
    of: names.filter((name): name is Shape => name in shapes),
  });
  if (shape === 'swizzle' && forMs === 0) {
    refuse('partition', 'the shape swizzle needs the option `for`', undefined);
  }
}

/** The faults that block all traffic between different groups. */
function faultsBetween(groups: readonly (readonly number[])[], breaks: boolean): readonly Fault[] {
  return groups.flatMap((group, at) => {
    const others = groups.filter((_, other) => other !== at).flat();
    return group.flatMap((from) => {
      return others.flatMap((to): Fault[] => {
        const hold: Fault = { do: 'hold', from, to, forMs: 0 };
        const isOnce = breaks && from < to;
        return isOnce ? [{ do: 'reset', a: from, b: to, toldMs: [0, 0] }, hold] : [hold];
      });
    });
  });
}
