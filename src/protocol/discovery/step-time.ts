/** How long a bootstrap waits for optional steps of other peers. It does not affect exclusion. */

import type { PeerId } from '../model/ids.ts';
import type { Contact } from './contacts.ts';

const stepMsMin = 250;
const stepMsMax = 5_000;

/** How often a bootstrapping peer checks for links, while it waits for claims. */
const linkPolls = 25;

/** @param sinceAnnouncementMs how long the required steps took, which shows how busy the host is */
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
 * If the bootstrapping peer is a script, its exit ends the mesh, so other claims must come first.
 *
 * @returns when to check again; `null` to open now
 */
export function delayOpeningUntil(
  { contacts, gathered, holdsLocks, now }: Gathering,
  { announcedAt, readyAt }: { readonly announcedAt: number; readonly readyAt: number },
): number | null {
  const lacksClaims = contacts.some(
    ({ report }) => report?.holdsLocks === false && !gathered.includes(report.id),
  );
  if (!lacksClaims) return null;
  // A carried lock may have no time to spare.
  const isUrgent = holdsLocks || contacts.some(({ report }) => report?.holdsLocks);
  const linkMs = stepMsAfter(isUrgent ? 0 : readyAt - announcedAt);
  return now >= readyAt + linkMs ? null : now + Math.ceil(linkMs / linkPolls);
}
