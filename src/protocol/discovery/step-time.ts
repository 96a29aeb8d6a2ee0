/** How long a bootstrap waits for optional steps of other peers. It does not affect exclusion. */

const stepMsMin = 250;
const stepMsMax = 5_000;

/** @param sinceAnnouncementMs how long the required steps took, which shows how busy the host is */
export function stepMsAfter(sinceAnnouncementMs: number): number {
  return Math.min(stepMsMax, Math.max(stepMsMin, 2 * sinceAnnouncementMs));
}
