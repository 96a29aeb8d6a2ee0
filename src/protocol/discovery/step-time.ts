/**
 * Decides how long a single-host bootstrap waits for optional steps of other peers, such as sending
 * their waiting claims. Nothing here affects mutual exclusion.
 */

import type { PeerId } from '../model/ids.ts';
import type { Contact } from './contacts.ts';

const stepMsMin = 250;
const stepMsMax = 5_000;

/** Number of times that a bootstrapping peer checks for new links while it waits for claims. */
const linkPolls = 25;

/**
 * Returns the step time: how long to wait for an optional step (rule 13.17).
 *
 * @param sinceAnnouncementMs how long the required steps took, which shows how busy the host is
 */
export function stepMsAfter(sinceAnnouncementMs: number): number {
  return Math.min(stepMsMax, Math.max(stepMsMin, 2 * sinceAnnouncementMs));
}

interface Gathering {
  readonly now: number;
  readonly contacts: readonly Contact[];
  readonly gathered: readonly PeerId[];
  readonly holdsLocks: boolean;
}

/**
 * Delays the opening until the other peers' claims have arrived. Those claims must precede the
 * bootstrapping peer's own, because that peer may be a short script, whose exit destroys the mesh.
 *
 * @returns when to check again, or `null` to open now
 */
export function delayOpeningUntil(
  { contacts, gathered, holdsLocks, now }: Gathering,
  { announcedAt, readyAt }: { readonly announcedAt: number; readonly readyAt: number },
): number | null {
  const lacksClaims = contacts.some(
    ({ report }) => report?.holdsLocks === false && !gathered.includes(report.id),
  );
  if (!lacksClaims) return null;
  // A carried-over lock may be close to its deadline.
  const isUrgent = holdsLocks || contacts.some(({ report }) => report?.holdsLocks);
  const linkMs = stepMsAfter(isUrgent ? 0 : readyAt - announcedAt);
  return now >= readyAt + linkMs ? null : now + Math.ceil(linkMs / linkPolls);
}
