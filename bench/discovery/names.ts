/**
 * The measures of the suite discovery by name, in the order of a round.
 */

const names = ['member', 'folder', 'takeover', 'scripts', 'mesh3', 'mesh30', 'mesh100'] as const;

export type DiscoveryMeasure = (typeof names)[number];

export const discoveryMeasures: readonly DiscoveryMeasure[] = names;

/** A script with lockmesh ends by `close()`, or by `process.exit()`. */
export const scriptWays = ['flock', 'proper-lockfile', 'close', 'exit'] as const;

export type ScriptWay = (typeof scriptWays)[number];

export const scriptCounts: readonly number[] = [1, 20, 50];

/** Too large for a quick run. */
export const largeMeshes: readonly DiscoveryMeasure[] = ['mesh30', 'mesh100'];
