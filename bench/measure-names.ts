/**
 * The measures by name, in the order of a round. `in64` is 64 pairs in flight.
 */

const names = ['sequential', 'in64', 'contended'] as const;

export type MeasureName = (typeof names)[number];

export const measureNames: readonly MeasureName[] = names;
