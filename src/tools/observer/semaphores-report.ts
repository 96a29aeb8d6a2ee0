/**
 * Reports each semaphore as a single lock. First, the peers with claims on names like `text#7` list
 * the semaphores that they use. Each of those peers then reports its own holders and waiters for
 * all the listed semaphores. An unresponsive peer does not report, so its claims are taken from
 * the voters' queues instead.
 */

import { clockShiftOf } from './channel.ts';
import { isOwnPermits, largestOf, type OwnPermits } from './own-permits.ts';
import { parsePermitName } from './permit-names.ts';
import { type DescribedClaims, isSemaphores, type Selection } from './queries.ts';
import type { QueryClient } from './query-client.ts';
import type { LockReport } from './report.ts';
import { joinParts, partOfPermits } from './whole-semaphore.ts';

export interface FoundSemaphores {
  readonly described: DescribedClaims;
  /** Each peer's holders and waiters, with timestamps converted to the local clock. */
  readonly parts: readonly OwnPermits[];
}

export async function askSemaphores(
  { ask }: QueryClient,
  candidates: readonly string[],
  selection: Selection,
): Promise<FoundSemaphores> {
  const lists = await Promise.all(
    candidates.map((peer) => ask(peer, { type: 'semaphores', selection }, isSemaphores)),
  );
  const semaphores = largestOf(lists.flatMap((list) => list?.value ?? []));
  const asked = candidates.filter((_, index) => semaphores.length > 0 && lists[index] !== null);
  const answers = await Promise.all(
    asked.map((peer) => ask(peer, { type: 'permits', semaphores }, isOwnPermits)),
  );
  const parts = answers.flatMap((answer) => {
    if (answer === null) return [];
    const shift = <T extends { readonly since: number }>(claim: T): T => {
      return { ...claim, since: claim.since + clockShiftOf(answer) };
    };
    return answer.value.map((part) => {
      return { ...part, holders: part.holders.map(shift), waiters: part.waiters.map(shift) };
    });
  });
  const peers = asked.filter((_, index) => answers[index] !== null);
  return { described: { semaphores, peers }, parts };
}

/**
 * Combines the permits of each semaphore into one lock report.
 *
 * @param others the individual permits, with only the claims of peers that did not report
 */
export function wholeSemaphores(
  { described, parts }: FoundSemaphores,
  others: readonly LockReport[],
): LockReport[] {
  const all = new Map(
    described.semaphores.map(({ name, permits }) => {
      return [name, { permits, own: [] as OwnPermits[], locks: [] as LockReport[] }];
    }),
  );
  for (const part of parts) all.get(part.name)?.own.push(part);
  for (const lock of others) all.get(parsePermitName(lock.name)?.semaphore ?? '')?.locks.push(lock);
  return Array.from(all, ([name, { permits, own, locks }]) => {
    const rest = partOfPermits(locks);
    return joinParts(name, [...own, { ...rest, permits: [permits, ...rest.permits] }]);
  });
}
