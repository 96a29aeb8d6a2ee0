/**
 * Reports the details of a peer's semaphores that voters do not have: which lock names are permits,
 * and which calls are queued locally.
 */

import { isAmount, isText, listOf, objectOf, type Shape } from '../../peer/codec/shapes.ts';
import type { Call } from '../../peer/locks/call.ts';
import type { PeerParts } from '../../peer/peer-parts.ts';
import { describeCall } from './own-claims.ts';
import { parsePermitName, permitParserFor } from './permit-names.ts';
import type { KnownSemaphore, Selection } from './queries.ts';
import type { HolderReport, WaiterReport } from './report.ts';
import { isHolder, isWaiter } from './report-shapes.ts';
import { claimsMax } from './voter-queues.ts';

/** One peer's held permits and waiting calls for a semaphore. */
export interface OwnPermits {
  readonly name: string;
  /** The distinct permit counts that callers have configured. */
  readonly permits: readonly number[];
  /** All held slots, including those of holders that `holders` omits. */
  readonly slots: readonly number[];
  readonly holders: readonly HolderReport[];
  readonly waiters: readonly WaiterReport[];
  readonly waiterCount: number;
}

export const isOwnPermits: Shape<readonly OwnPermits[]> = listOf(
  objectOf<OwnPermits>({
    name: isText,
    permits: listOf(isAmount),
    slots: listOf(isAmount),
    holders: listOf(isHolder),
    waiters: listOf(isWaiter),
    waiterCount: isAmount,
  }),
);

/** Maximum number of semaphores in a report. Any others are listed permit by permit. */
const semaphoresMax = 1_000;

/** Maximum number of holders, and separately of waiters, in one response. */
const listedMax = 5_000;

/**
 * Deduplicates semaphores by name, keeping the highest permit count. Returns the largest first,
 * because they account for the most lock names.
 */
export function largestOf(semaphores: readonly KnownSemaphore[]): KnownSemaphore[] {
  const sizes = new Map<string, number>();
  for (const { name, permits } of semaphores) {
    sizes.set(name, Math.max(permits, sizes.get(name) ?? 0));
  }
  return Array.from(sizes, ([name, permits]) => ({ name, permits }))
    .sort((one, other) => other.permits - one.permits)
    .slice(0, semaphoresMax);
}

/**
 * Lists the selected semaphores that this peer holds or is waiting for. A search also matches a
 * semaphore by the name of one of its permits.
 */
export function listSemaphores({ calls }: PeerParts, selection: Selection): KnownSemaphore[] {
  const used = calls.waitingCalls().flatMap(({ request }) => request.semaphore ?? []);
  for (const { names, permits } of calls.grants.held.values()) {
    const [name = ''] = names;
    if (permits !== null) used.push({ name: parsePermitName(name)?.semaphore ?? name, permits });
  }
  const text = selection.search.toLowerCase();
  const slot = /#\d*$/.exec(text)?.[0] ?? '';
  return largestOf(
    used.filter(({ name }) => {
      return (selection.name ?? name) === name && (name + slot).toLowerCase().includes(text);
    }),
  );
}

/**
 * Lists this peer's holders and waiters for each semaphore. A plain lock on a permit's name
 * occupies that permit, so it is included.
 */
export function listPermits(parts: PeerParts, semaphores: readonly KnownSemaphore[]): OwnPermits[] {
  const { core } = parts;
  const permitOf = permitParserFor(semaphores);
  const tallies = new Map(
    semaphores.map(({ name }) => {
      return [name, { sizes: new Set<number>(), held: [] as HolderReport[], calls: [] as Call[] }];
    }),
  );
  for (const { acquiredAt: since, permits, resources, token } of parts.calls.grants.held.values()) {
    for (const { name, mode } of resources) {
      const permit = permitOf(name);
      const tally = permit && tallies.get(permit.semaphore);
      if (permit === undefined || tally === undefined) continue;
      if (permits !== null) tally.sizes.add(permits);
      const kind = permits === null ? 'held' : 'permit';
      const { peer } = core.driver;
      tally.held.push({ peer, mode, since, token, kind, permits, slot: permit.slot });
    }
  }
  for (const call of parts.calls.waitingCalls()) {
    const { resources, semaphore } = call.request;
    if (semaphore) tallies.get(semaphore.name)?.sizes.add(semaphore.permits);
    const wanted = resources.flatMap(({ name }) => permitOf(name)?.semaphore ?? []);
    for (const name of semaphore ? [semaphore.name] : new Set(wanted)) {
      tallies.get(name)?.calls.push(call);
    }
  }
  const used = [...tallies].filter(([, { held, calls }]) => held.length + calls.length > 0);
  const count = Math.min(claimsMax, Math.ceil(listedMax / used.length));
  return used.map(([name, { sizes, held, calls }]) => {
    const oldest = calls.sort((one, other) => one.number - other.number).slice(0, count);
    return {
      name,
      permits: [...sizes],
      slots: held.flatMap(({ slot }) => slot ?? []),
      holders: held.slice(0, count),
      waiters: oldest.map((call) => describeCall(call, parts)),
      waiterCount: calls.length,
    };
  });
}
