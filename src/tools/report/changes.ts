/**
 * Finds the changes between consecutive mesh reports. It misses a lock that is acquired and
 * released between two reports.
 */

import type { EventReport, LockReport, LocksReport, MeshReport } from '../observer/report.ts';
import { askedStatus } from './findings-model.ts';
import { rolloutFindingsOf } from './findings-rollout.ts';
import { formatPermitCount, holderIds, isInUse, nameHolders } from './lock-rows.ts';
import { describeEpoch, epochLines, verdictOf, voterRows } from './summary.ts';
import { formatTime } from './text.ts';

/** One detected change. `name` and `text` are not escaped for display. */
export interface Change {
  readonly at: number;
  readonly type: 'mesh' | 'voter' | 'granted' | 'released' | 'lost' | 'warning';
  /** The name of the mesh, the peer or the lock. */
  readonly name: string;
  readonly text: string;
  readonly peer?: string;
  readonly token?: number;
}

export class ChangeFinder {
  #report: MeshReport | undefined;
  #locks: LocksReport | undefined;
  /** Keys of the events already seen, by peer. A peer's entry is kept while it does not respond. */
  #knownEvents = new Map<string, ReadonlySet<string> | undefined>();

  /** Returns the changes since the previous call. The first call returns only the mesh's state. */
  next(report: MeshReport, locks: LocksReport): Change[] {
    const changes = [
      ...meshChanges(this.#report, report),
      ...this.#newEvents(report),
      ...lockChanges(this.#locks ?? locks, locks),
    ];
    this.#report = report;
    this.#locks = locks;
    return changes.sort((one, other) => one.at - other.at);
  }

  #newEvents({ peers }: MeshReport): Change[] {
    this.#knownEvents = new Map(peers.map(({ id }) => [id, this.#knownEvents.get(id)]));
    return peers.flatMap(({ id, report }) => {
      if (report === null) return [];
      // An event's `at` can differ between reports, because each uses a new clock offset estimate.
      // Identify the event by its time since the peer started, which is stable.
      const keyOf = (event: EventReport): string => {
        return JSON.stringify({ ...event, at: Math.round(event.at - report.startedAt) });
      };
      const known = this.#knownEvents.get(id);
      this.#knownEvents.set(id, new Set(report.events.map(keyOf)));
      const fresh = report.events.filter((event) => {
        return known ? !known.has(keyOf(event)) : event.at > (this.#report?.at ?? Infinity);
      });
      return fresh.flatMap((event) => changesOfEvent(id, event));
    });
  }
}

function changesOfEvent(peer: string, event: EventReport): Change[] {
  const { at, type } = event;
  if (type === 'warning') return [{ at, type, name: peer, peer, text: event.message }];
  if (type !== 'lost') return [];
  return [{ at, type, name: event.name, peer, text: `${peer} lost the lock (${event.reason})` }];
}

function meshChanges(before: MeshReport | undefined, after: MeshReport): Change[] {
  const { at } = after;
  const states = new Map(before && voterRows(before).map(({ id, state }) => [id, state]));
  const changes = voterRows(after)
    .filter(({ id, state }) => state !== (states.get(id) ?? 'votes'))
    .map(({ id, state, reason }): Change => {
      return {
        at,
        type: 'voter',
        name: id,
        peer: id,
        text: reason ? `${state}: ${reason}` : state,
      };
    });
  const texts = before
    ? meshTexts(after).filter((text) => !meshTexts(before).includes(text))
    : [verdictOf(after).text, ...epochLines(after), ...rolloutTexts(after)];
  texts.push(...discoveryTexts(before, after));
  const { name } = after.mesh;
  return [...changes, ...texts.map((text): Change => ({ at, type: 'mesh', name, text }))];
}

function meshTexts(report: MeshReport): string[] {
  return [
    verdictOf(report).text,
    ...(report.mesh.voters.length > 0 ? [describeEpoch(report)] : []),
    ...rolloutTexts(report),
  ];
}

function rolloutTexts(report: MeshReport): string[] {
  return rolloutFindingsOf(report).map(({ what, why, mend }) => `${what} ${why} ${mend}`);
}

/**
 * Describes a new bootstrap or a new reason for waiting. A wait's message contains a countdown, so
 * only a different code counts as a change.
 */
function discoveryTexts(before: MeshReport | undefined, after: MeshReport): string[] {
  const old = before && askedStatus(before)?.discovery;
  const { foundedAt = null, waiting = null } = askedStatus(after)?.discovery ?? {};
  const isBootstrapped = old && foundedAt !== null && foundedAt !== old.foundedAt;
  return [
    ...(isBootstrapped ? [`The mesh was bootstrapped at ${formatTime(foundedAt)}.`] : []),
    ...(waiting && waiting.code !== old?.waiting?.code ? [waiting.message] : []),
  ];
}

export function lockChanges(before: LocksReport, after: LocksReport): Change[] {
  const earlier = heldByName(before);
  const later = heldByName(after);
  const changes: Change[] = [];
  for (const [key, lock] of later) {
    const { name, holders } = lock;
    const old = earlier.get(key);
    if (lock.permits) {
      changes.push(...semaphoreChanges(old, lock, after.at));
      continue;
    }
    for (const { peer, token, since, mode, kind } of holders) {
      // Do not compare tokens if either holder's kind is `unknown`. That holder's token comes from
      // a voter, and may differ from the token that the holder itself reports.
      const isKnown = old?.holders.some((one) => {
        return one.peer === peer && (one.token === token || [one.kind, kind].includes('unknown'));
      });
      // If the previous list was partial, a lock that was already held may just be newly listed.
      if (isKnown ?? (isPartial(before) && since < before.at)) continue;
      const previous =
        old && mode === 'exclusive' ? `, previously held by ${nameHolders(old)}` : '';
      const text = `${peer} holds the lock${previous}`;
      changes.push({ at: after.at, type: 'granted', name, peer, token, text });
    }
  }
  for (const [key, old] of after.truncated ? [] : earlier) {
    if (later.has(key)) continue;
    const text = `${isPartial(after) ? 'may be free' : 'free'}, last held by ${nameHolders(old)}`;
    changes.push({ at: after.at, type: 'released', name: old.name, text });
  }
  return changes;
}

/**
 * Describes a change in a semaphore. Permits change hands constantly, so only a different count or
 * a different set of peers is reported.
 */
function semaphoreChanges(old: LockReport | undefined, lock: LockReport, at: number): Change[] {
  const textOf = (each: LockReport): string => {
    const verb = holderIds(each).length === 1 ? 'holds' : 'hold';
    return `${nameHolders(each)} ${verb} ${formatPermitCount(each)}`;
  };
  if (old && textOf(old) === textOf(lock)) return [];
  const type = lock.holderCount < (old?.holderCount ?? 0) ? 'released' : 'granted';
  return [{ at, type, name: lock.name, text: textOf(lock) }];
}

/** Indexes the held locks by type and name, because a lock and a semaphore may share a name. */
function heldByName({ locks }: LocksReport): Map<string, LockReport> {
  const held = locks.filter(({ holders }) => holders.some(isInUse));
  return new Map(held.map((lock) => [`${lock.permits ? 'semaphore' : 'lock'} ${lock.name}`, lock]));
}

function isPartial({ truncated, unanswered }: LocksReport): boolean {
  return truncated || unanswered.length > 0;
}
