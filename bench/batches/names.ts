/** The measures of the `batches` suite. */

export const batchMeasures = ['idle', 'busy', 'link25', 'link120'] as const;

export type BatchMeasure = (typeof batchMeasures)[number];
