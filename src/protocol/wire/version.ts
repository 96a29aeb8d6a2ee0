/**
 * The versions of the protocol on the wire that this code speaks. Two peers use the highest that
 * both speak, and refuse each other when there is none.
 *
 * Raise `max` with every change of the handshake, of a message's fields or of their meaning; raise
 * `min` when the code for an older version goes.
 *
 * - 1: the first.
 * - 2: rounds that may linger (rules 8.1 to 8.6), elections (rule 8.7), stealing and REVOKE (rule
 *   8.8), downgrades (rule 8.9), PROBE and CHASE (rules 9.1 to 9.4), voter groups and WATCH (rules
 *   10.1 to 10.4), LOOK and VIEW (rule 10.5).
 * - 3: only fresh votes grant a round (rule 5.10), so a holder may pass that round (rule 4.11).
 *   Exposed links are sealed. STATE changes the configuration (section 12). Voters keep records
 *   (section 14).
 */

export interface VersionRange {
  readonly min: number;
  readonly max: number;
}

export const protocolVersions: VersionRange = Object.freeze({ min: 2, max: 3 });

/**
 * The version of the core's behaviour, which traces and replay tokens name. Raise it if the core
 * answers an input in another way than the last release. Up to 3, it was `protocolVersions.max`.
 *
 * - 4: each voter that has not voted gets a committed PREPARE at a grant (rule 5.2). A claim that
 *   has failed with a minority of votes waits for a quorum if it is made again (rule 13.15).
 */
export const coreVersion = 4;

/** The highest version in both ranges; `undefined` if they do not overlap. */
export function commonVersion(ours: VersionRange, theirs: VersionRange): number | undefined {
  const highest = Math.min(ours.max, theirs.max);
  return highest >= Math.max(ours.min, theirs.min) ? highest : undefined;
}
