/**
 * The measures of the suite permits by name, in the order of a round.
 */

const names = ['free', 'backlog', 'rate', 'capacity'] as const;

export type PermitMeasure = (typeof names)[number];

export const permitMeasures: readonly PermitMeasure[] = names;
