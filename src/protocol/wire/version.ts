/**
 * Defines the wire versions that this code supports. Two peers use their highest common version,
 * and refuse each other if they have none.
 *
 * Increase `max` whenever the handshake, a message's fields or their meaning changes. Increase
 * `min` when you remove the code for an older version.
 *
 * - 1: the initial version.
 * - 2: cached locks (rules 8.1 to 8.6), elections (rule 8.7), stealing and REVOKE (rule 8.8),
 *   downgrades (rule 8.9), PROBE and CHASE (rules 9.1 to 9.4), voter groups and WATCH
 *   (rules 10.1 to 10.4), LOOK and VIEW (rule 10.5).
 * - 3: a grant requires fresh votes (rule 5.10), so a holder may bypass a round whose vote is stale
 *   (rule 4.11). Exposed links are encrypted. STATE carries configuration changes (protocol
 *   section 12). Voters store records (protocol section 14).
 */

export interface VersionRange {
  readonly min: number;
  readonly max: number;
}

export const protocolVersions: VersionRange = Object.freeze({ min: 2, max: 3 });

/**
 * Version of the core's behavior, which is stored in traces and replay tokens. Increase it if the
 * core handles any input differently from the last release. Versions up to 3 equal the wire version
 * with the same number.
 *
 * - 4: on a grant, each voter that has not voted receives a committed PREPARE (rule 5.2). A claim
 *   that is resubmitted after failing with a minority of votes waits for a quorum (rule 13.15).
 * - 5: a voter casts no first vote behind a different process's round (rule 4.12), and removes a
 *   disconnected peer's unranked entries (rule 6.9).
 * - 6: few cached locks share a name (rule 8.2), and many waiters take turns to probe (rule 9.1).
 */
export const coreVersion = 6;

/** Returns the highest version in both ranges, or `undefined` if they do not overlap. */
export function commonVersion(ours: VersionRange, theirs: VersionRange): number | undefined {
  const highest = Math.min(ours.max, theirs.max);
  return highest >= Math.max(ours.min, theirs.min) ? highest : undefined;
}
