/** Applies the same steps to a voter's queues and to a plain list, which is the reference model. */

import * as fc from 'fast-check';
import { expect } from 'vitest';
import {
  incarnation,
  peerId,
  roundNumber,
  type Stamp,
  stamp,
  type TimeMs,
  timeMs,
} from '../../../src/protocol/model/ids.ts';
import type { Mode, Resource } from '../../../src/protocol/model/message.ts';
import { conflicts, isBefore, isExclusive } from '../../../src/protocol/model/resources.ts';
import { Answers } from '../../../src/protocol/voter/answers.ts';
import { conflictsBehind } from '../../../src/protocol/voter/conflicts.ts';
import type { EndedFloors } from '../../../src/protocol/voter/ended-floors.ts';
import { Entry } from '../../../src/protocol/voter/entry.ts';
import { Notices } from '../../../src/protocol/voter/notices.ts';
import { QueueTable } from '../../../src/protocol/voter/queue-table.ts';
import { Sessions } from '../../../src/protocol/voter/sessions.ts';
import { nodeOptions } from '../../support/node-options.ts';

const names = ['v', 'w', 'x', 'y', 'z'];
export const now: TimeMs = timeMs(1);

const resourcesOf = (maxLength: number): fc.Arbitrary<Resource[]> =>
  fc.uniqueArray(
    fc.record({
      name: fc.constantFrom(...names.slice(0, maxLength + 1)),
      mode: fc.constantFrom<Mode>('exclusive', 'shared'),
    }),
    { minLength: 1, maxLength, selector: ({ name }) => name },
  );

const ticket = fc.integer({ min: 1, max: 50 });

/** Adds an entry, or commits, ranks, unranks, downgrades or removes the entry at `place`. */
type Step = Add | End | Change;

interface Add {
  readonly type: 'add';
  readonly resources: Resource[];
  readonly ticket: number;
}

interface End {
  readonly type: 'end';
  readonly place: number;
  readonly held: boolean;
}

interface Change {
  readonly type: 'commit' | 'rank' | 'unrank' | 'share';
  readonly place: number;
}

const place = fc.nat(100);
const addOf = (most: number): fc.Arbitrary<Add> =>
  fc.record({ type: fc.constant('add' as const), resources: resourcesOf(most), ticket });
const end = fc.record({ type: fc.constant('end' as const), place, held: fc.boolean() });
const change = fc.record({ type: fc.constantFrom('commit', 'rank', 'unrank', 'share'), place });

const stepsOf = (most: number): fc.Arbitrary<Step[]> =>
  fc.array(fc.oneof(addOf(most), end, change), { minLength: 10, maxLength: 60 });

/** Step sequences whose entries have either one resource each, or up to five. */
export const anySteps: fc.Arbitrary<Step[]> = fc.oneof(
  { weight: 1, arbitrary: stepsOf(1) },
  { weight: 3, arbitrary: stepsOf(names.length) },
);

interface Ended {
  readonly resources: readonly Resource[];
  readonly token: Stamp;
}

export function entryOf(number: number, resources: readonly Resource[], of: number): Entry {
  const origin = { peer: peerId('b'), incarnation: incarnation(1 + (number % 2)) };
  const stamps = { ticket: stamp(of), token: stamp(of) };
  const maxHoldMs = Number.POSITIVE_INFINITY;
  const round = roundNumber(number);
  return new Entry(origin, {
    round,
    resources,
    type: 'prepare',
    committed: false,
    patience: 'wait',
    maxHoldMs,
    lingers: false,
    value: null,
    ...stamps,
  });
}

/** A `QueueTable`, paired with plain lists of its entries and of the rounds that have ended. */
export class TablePair {
  readonly table: QueueTable;
  readonly lookAhead: number;
  /** The ranked entries in order. The `waiting` entries follow them in priority order. */
  ranked: Entry[] = [];
  waiting: Entry[] = [];
  readonly ended: Ended[] = [];
  /** The length of `ended` when each entry was added. */
  readonly endedBefore: Map<Entry, number> = new Map();
  readonly asked: Set<Entry> = new Set();
  #count = 0;

  constructor(idleResourcesMax: number = 1_000, lookAhead: number = 2) {
    this.table = new QueueTable({ idleResourcesMax, lookAhead });
    this.lookAhead = lookAhead;
  }

  take(step: Step): void {
    if (step.type === 'add') {
      this.#count += 1;
      const entry = entryOf(this.#count, step.resources, step.ticket);
      this.endedBefore.set(entry, this.ended.length);
      this.table.add(entry);
      this.#wait(entry);
      return;
    }
    const { list } = this;
    const entry = list[step.place % Math.max(1, list.length)];
    if (entry !== undefined) this.#change(entry, step);
  }

  get list(): readonly Entry[] {
    return [...this.ranked, ...this.waiting];
  }

  #change(entry: Entry, step: End | Change): void {
    const before = this.list;
    const isRanked = this.ranked.includes(entry);
    if (step.type === 'rank' && !isRanked) this.#rankNow(entry);
    if (step.type === 'commit') {
      entry.committedAt = now;
      if (!isRanked) this.#rankNow(entry);
      this.#checkBehind(entry, conflictsBehind(entry, this.lookAhead), this.list);
    }
    if (step.type === 'unrank' && isRanked && entry.committedAt === null) {
      this.#take(entry);
      this.#checkBehind(entry, this.table.unrank(entry), before);
      this.asked.delete(entry);
      entry.notices = 0;
      this.#wait(entry);
    }
    if (step.type === 'share' && entry.committedAt !== null) this.#share(entry);
    if (step.type !== 'end') return;
    this.#take(entry);
    const behind = this.table.remove(entry, step.held ? entry.token : null);
    checkLeft(entry);
    if (step.held) this.ended.push(entry);
    this.#checkBehind(entry, behind, before);
  }

  /** A downgrade must return the entries that waited for the exclusive resources. */
  #share(entry: Entry): void {
    const resources = entry.resources.filter(isExclusive);
    const behind = this.table.share(entry);
    this.ended.push({ resources, token: entry.token });
    this.#checkFound(resources, behind, this.list.slice(this.list.indexOf(entry) + 1));
  }

  #take(entry: Entry): void {
    this.ranked = this.ranked.filter((other) => other !== entry);
    this.waiting = this.waiting.filter((other) => other !== entry);
  }

  #rankNow(entry: Entry): void {
    this.#take(entry);
    this.ranked.push(entry);
    this.table.rank(entry);
  }

  /** Adds an unranked entry. Each ranked entry with lower priority must get one INQUIRE. */
  #wait(entry: Entry): void {
    const inverted = this.ranked.filter((other) => {
      const isOpen = other.committedAt === null && !this.asked.has(other);
      return isOpen && conflicts(other.resources, entry.resources) && isBefore(entry, other);
    });
    const inquired: unknown[] = [];
    const post = (to: unknown): number => inquired.push(to);
    const answers = new Answers(nodeOptions(), this.table, { post, drop: () => [] });
    const sessions = new Sessions(nodeOptions());
    for (const other of this.ranked) sessions.open(other, timeMs(Infinity));
    new Notices(post, answers, sessions).inquireAhead(entry);
    expect(inquired).toEqual(inverted);
    for (const other of inverted) this.asked.add(other);
    this.waiting.push(entry);
    this.waiting.sort(byPriority);
  }

  /** `behind` must contain only conflicting entries, including all that may get a vote. */
  #checkBehind(entry: Entry, behind: readonly Entry[], before: readonly Entry[]): void {
    this.#checkFound(entry.resources, behind, before.slice(before.indexOf(entry) + 1));
  }

  #checkFound(
    resources: readonly Resource[],
    behind: readonly Entry[],
    others: readonly Entry[],
  ): void {
    const rivals = others.filter((other) => conflicts(other.resources, resources));
    expect(rivals.filter((other) => behind.includes(other))).toEqual(behind);
    for (const other of rivals) if (this.#mayBeVotedFor(other)) expect(behind).toContain(other);
  }

  #mayBeVotedFor(entry: Entry): boolean {
    return this.ahead(entry).length <= this.lookAhead && !this.isBlocked(entry);
  }

  isBlocked(entry: Entry): boolean {
    return this.ahead(entry).some((other) => this.waiting.includes(other));
  }

  ahead(entry: Entry): Entry[] {
    const { list } = this;
    return list
      .slice(0, list.indexOf(entry))
      .filter((other) => conflicts(other.resources, entry.resources));
  }

  waitsForHeld(entry: Entry): boolean {
    const isHeld = ({ committedAt }: Entry): boolean => committedAt !== null;
    return this.ahead(entry).some((other) => isHeld(other) || this.waitsForHeld(other));
  }

  /** Returns the greatest token among the ended rounds that conflict with `entry`. */
  floorFor(entry: Entry): number {
    return greatest(this.ended.filter(({ resources }) => conflicts(resources, entry.resources)));
  }

  /**
   * Like `floorFor`, but also counts rounds in the same buckets that ended before `entry` was
   * added.
   */
  floorMost(entry: Entry, buckets: EndedFloors): number {
    const inBuckets = (resources: readonly Resource[]): Resource[] =>
      resources.map(({ name, mode }) => ({ name: `${buckets.bucketOf(name)}`, mode }));
    const own = inBuckets(entry.resources);
    const earlier = this.ended.slice(0, this.endedBefore.get(entry));
    const sharing = earlier.filter(({ resources }) =>
      inBuckets(resources).some((one) => conflicts([one], own)),
    );
    return Math.max(this.floorFor(entry), greatest(sharing));
  }
}

/** A removed entry must not reference other entries, which would keep them in memory. */
function checkLeft(entry: Entry): void {
  for (let place = entry.place; place !== null; place = place.sibling) {
    const { next, nextExclusive, previous, previousExclusive } = place;
    const others = [next, nextExclusive, previous, previousExclusive];
    expect(others.filter((other) => other !== null)).toEqual([]);
  }
}

function byPriority(one: Entry, other: Entry): number {
  return (
    one.ticket - other.ticket || one.incarnation - other.incarnation || one.round - other.round
  );
}

function greatest(ended: readonly Ended[]): number {
  return Math.max(0, ...ended.map(({ token }) => token));
}
