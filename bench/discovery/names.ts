/**
 * The measures of the suite discovery by name, in the order of a round.
 */

const names = ['member', 'folder', 'takeover', 'mesh3', 'mesh30', 'mesh100'] as const;

export type DiscoveryMeasure = (typeof names)[number];

export const discoveryMeasures: readonly DiscoveryMeasure[] = names;

/** Too large for a quick run. */
export const largeMeshes: readonly DiscoveryMeasure[] = ['mesh30', 'mesh100'];
