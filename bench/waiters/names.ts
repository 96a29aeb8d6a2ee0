/** The measures of the `waiters` suite. */

const names = ['killed', 'uncontended', 'contended'] as const;

export type WaiterMeasure = (typeof names)[number];

export const waiterMeasures: readonly WaiterMeasure[] = names;
