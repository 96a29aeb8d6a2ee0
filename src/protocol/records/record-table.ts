/**
 * The records and promises of one peer, with their limits (rules 14.1, 14.8, 14.9). The table has
 * no timer: it drops what has expired when it is used.
 *
 *     (none) ──read, write, copy──▶ live ──expires──▶ history ──no room, too old──▶ (none)
 *                                     ▲└──expires, and is no history──▶ (none)
 *                                     └──── read, write, copy ◀── history
 */

import { Deadlines } from '../collections/deadlines.ts';
import { Table } from '../collections/table.ts';
import type { NodeContext } from '../coordinator/node-context.ts';
import type { NodeParts, VoterRoles } from '../links/voter-roles.ts';
import { greater, noStamp } from '../model/clock.ts';
import type { Stamp } from '../model/ids.ts';
import { defaultLimits } from '../model/options.ts';
import {
  aged,
  compareVersions,
  type DatedRecord,
  dated,
  newer,
  type RecordContent,
  type RecordSlot,
  type StoredRecord,
  sizeOf,
} from '../model/record.ts';
import type { OldPeers } from './old-peers.ts';

/** What the parts of section 14 share. */
export interface RecordParts extends NodeParts {
  readonly roles: VoterRoles;
  readonly table: RecordTable;
  readonly oldPeers: OldPeers;
}

interface Slot {
  readonly name: string;
  promised: Stamp;
  record: DatedRecord | null;
  /** Whether this peer knows that a quorum has had the record. */
  isSure: boolean;
  /** Whether a copy has arrived since the last write (rule 14.2). */
  isCopy: boolean;
  expiresAt: number;
}

export interface SlotSnapshot extends RecordSlot {
  readonly isSure: boolean;
  readonly isCopy: boolean;
  /** `null` for history. */
  readonly expiresInMs: number | null;
}

/** A monthly job still shows its last run. */
const historyMs = 35 * 24 * 3_600_000;

/** History may take this share of `recordsMax`, in addition to it. */
const historyShare = 1 / 5;

/** Results may take this share of both limits. The rest is always there for jobs (rule 14.9). */
const resultShare = 1 / 2;

/** The main record of a job is smaller, so a full voter never stops a job that it knows. */
const smallBytesMax = 4_096;

export class RecordTable {
  readonly #context: Pick<NodeContext, 'at' | 'options'>;
  readonly #isLocked: (name: string) => boolean;
  readonly #live = new Table<string, Slot>();
  /** In the order of expiry. */
  readonly #history = new Table<string, Slot>();
  /** The results among the history, which leave it first. */
  readonly #pastResults = new Table<string, Slot>();
  /** Has each live slot once, at or before its expiry. */
  readonly #deadlines = new Deadlines<Slot>(() => true);
  /** Of the live slots. */
  #bytes = 0;
  #historyBytes = 0;
  /** The results among the live slots. */
  readonly #results = { count: 0, bytes: 0 };

  constructor(context: Pick<NodeContext, 'at' | 'options'>, isLocked: (name: string) => boolean) {
    this.#context = context;
    this.#isLocked = isLocked;
  }

  /** The slots that count against `recordsMax`. */
  get size(): number {
    return this.#live.size;
  }

  /** How much of their room the results take. At 1, a new result is refused. */
  get resultLoad(): number {
    const { bytes, count } = this.#results;
    if (count === 0) return 0;
    const free = this.#freeFor(true);
    return Math.max(count / (count + free.count), bytes / (bytes + free.bytes));
  }

  /** Large records come last, so a hand-over that is cut short has moved those of the jobs. */
  names(): string[] {
    const slots = [...this.#history.values(), ...this.#live.values()];
    const rankOf = ({ name, record }: Slot): number => Number(sizeOf(name, record) > smallBytesMax);
    return slots.sort((one, other) => rankOf(one) - rankOf(other)).map(({ name }) => name);
  }

  get(name: string): RecordSlot | undefined {
    const slot = this.#find(name);
    if (slot === undefined) return undefined;
    const { promised, record } = slot;
    return { name, promised, record: record && aged(record, this.#context.at.now) };
  }

  all(): RecordSlot[] {
    return this.names().flatMap((name) => this.get(name) ?? []);
  }

  /** Whether this peer has read or written the record of this name at a quorum. */
  isSure(name: string): boolean {
    return this.#find(name)?.isSure ?? false;
  }

  promiseOf(name: string): Stamp {
    return this.#find(name)?.promised ?? noStamp;
  }

  /** Whether a copy has arrived since the last write (rule 14.2). */
  isCopy(name: string): boolean {
    return this.#find(name)?.isCopy ?? false;
  }

  /** Whether a voter may take a promise or a record for this name (rule 14.9). */
  hasRoom(name: string, record: RecordContent | null): boolean {
    const free = this.#freeFor(this.#isResult(name));
    const slot = this.#find(name);
    if (slot === undefined && free.count === 0) return false;
    const bytes = sizeOf(name, record);
    if (slot !== undefined && bytes <= smallBytesMax) return true;
    const growth = bytes - (slot ? sizeOf(name, slot.record) : 0);
    return growth <= free.bytes;
  }

  #freeFor(isResult: boolean): { readonly count: number; readonly bytes: number } {
    const { recordBytesMax, recordsMax } = this.#limits;
    const freeOf = isResult ? freeForResults : freeForJobs;
    return {
      count: Math.max(0, freeOf(recordsMax, this.#live.size, this.#results.count)),
      bytes: Math.max(0, freeOf(recordBytesMax, this.#bytes, this.#results.bytes)),
    };
  }

  #isResult(name: string): boolean {
    const { resultPrefix } = this.#context.options;
    return resultPrefix !== undefined && name.startsWith(resultPrefix);
  }

  /** Adds a live slot to the sums, or subtracts it. */
  #count({ name, record }: Slot, sign: 1 | -1): void {
    const bytes = sign * sizeOf(name, record);
    this.#bytes += bytes;
    if (!this.#isResult(name)) return;
    this.#results.count += sign;
    this.#results.bytes += bytes;
  }

  /** Keeps the greater promise and the later record. That is safe for any write (rule 14.1). */
  merge({ name, promised, record }: RecordSlot): void {
    const { at, options } = this.#context;
    const slot = this.#revive(name);
    const next = newer(slot.record, record && dated(record, at.now));
    slot.isSure &&= compareVersions(next, slot.record) === 0;
    this.#count(slot, -1);
    slot.record = next;
    this.#count(slot, 1);
    slot.isCopy &&= record === null || record.token < slot.promised;
    slot.promised = greater(slot.promised, greater(promised, next?.token ?? noStamp));
    // A call that is made in time may need up to a lease to arrive (rule 14.8).
    const keptUntil = next === null ? at.now : Math.max(at.now, next.writtenAt + next.keepMs);
    slot.expiresAt = Math.max(slot.expiresAt, keptUntil + options.leaseMs);
  }

  /** As `merge`, for a slot of another core. */
  copy(slot: RecordSlot): void {
    this.merge(slot);
    this.#revive(slot.name).isCopy = true;
  }

  /** Keeps a record that a quorum has, if there is room (rule 14.7). */
  learn(name: string, record: StoredRecord): void {
    if (!this.hasRoom(name, record)) return this.compare(name, record);
    this.merge({ name, promised: noStamp, record });
    const slot = this.#revive(name);
    slot.isSure ||= compareVersions(slot.record, record) === 0;
  }

  /** Takes no record, but stops relying on an older one, and corrects a date (rule 14.12). */
  compare(name: string, record: StoredRecord): void {
    const slot = this.#find(name);
    if (slot === undefined) return;
    if (compareVersions(record, slot.record) > 0) slot.isSure = false;
    else slot.record = newer(slot.record, dated(record, this.#context.at.now));
  }

  /** Whether a record that was written before `time` must still be kept. */
  hasRecordBefore(time: number): boolean {
    const { now } = this.#context.at;
    for (const { record } of this.#live.values()) {
      if (record && record.writtenAt < time && record.writtenAt + record.keepMs > now) return true;
    }
    return false;
  }

  /** A slot stays while its lock has entries, because a waiter may need it (14.8, 14.9). */
  expire(): void {
    const { at, options } = this.#context;
    for (let slot = this.#deadlines.takeDue(at.now); slot; slot = this.#deadlines.takeDue(at.now)) {
      if (slot.expiresAt <= at.now && this.#isLocked(slot.name)) {
        slot.expiresAt = at.now + options.leaseMs;
      }
      if (slot.expiresAt > at.now) this.#deadlines.add(slot.expiresAt, slot);
      else this.#retire(slot);
    }
    const { recordBytesMax, recordsMax } = this.#limits;
    for (let slot = this.#history.firstValue(); slot; slot = this.#history.firstValue()) {
      const fits =
        this.#history.size <= historyShare * recordsMax && this.#historyBytes <= recordBytesMax;
      if (!this.#isHistory(slot)) this.#takeHistory(slot.name);
      else if (fits) return;
      else this.#takeHistory((this.#pastResults.firstValue() ?? slot).name);
    }
  }

  #retire(slot: Slot): void {
    this.#live.delete(slot.name);
    this.#count(slot, -1);
    if (this.#isHistory(slot)) this.#addHistory(slot);
  }

  #addHistory(slot: Slot): void {
    this.#history.set(slot.name, slot);
    if (this.#isResult(slot.name)) this.#pastResults.set(slot.name, slot);
    this.#historyBytes += sizeOf(slot.name, slot.record);
  }

  #takeHistory(name: string): Slot | undefined {
    const slot = this.#history.delete(name);
    this.#pastResults.delete(name);
    if (slot !== undefined) this.#historyBytes -= sizeOf(name, slot.record);
    return slot;
  }

  #isHistory({ record }: Slot): boolean {
    return record?.isHistory === true && this.#context.at.now - record.writtenAt < historyMs;
  }

  #find(name: string): Slot | undefined {
    return this.#live.get(name) ?? this.#history.get(name);
  }

  /** The live slot of a name. A new slot lives for at least a lease. */
  #revive(name: string): Slot {
    const live = this.#live.get(name);
    if (live !== undefined) return live;
    const { at, options } = this.#context;
    const slot = this.#takeHistory(name) ?? emptySlot(name);
    slot.expiresAt = at.now + options.leaseMs;
    return this.#add(slot);
  }

  #add(slot: Slot): Slot {
    this.#live.set(slot.name, slot);
    this.#count(slot, 1);
    this.#deadlines.add(slot.expiresAt, slot);
    return slot;
  }

  get #limits(): { readonly recordBytesMax: number; readonly recordsMax: number } {
    const { recordBytesMax = defaultLimits.recordBytesMax, recordsMax = defaultLimits.recordsMax } =
      this.#context.options.limits;
    return { recordBytesMax, recordsMax };
  }

  snapshot(now: number): SlotSnapshot[] {
    const saved = ({ expiresAt, record, ...slot }: Slot): SlotSnapshot => {
      const expiresInMs = this.#live.has(slot.name) ? expiresAt - now : null;
      return { ...slot, record: record && aged(record, now), expiresInMs };
    };
    return [...this.#history.values(), ...this.#live.values()].map(saved);
  }

  restore(slots: readonly SlotSnapshot[]): void {
    const { now } = this.#context.at;
    for (const { expiresInMs, record, ...saved } of slots) {
      const expiresAt = now + (expiresInMs ?? 0);
      const slot = { ...saved, record: record && dated(record, now), expiresAt };
      if (expiresInMs === null) this.#addHistory(slot);
      else this.#add(slot);
    }
  }
}

function freeForResults(limit: number, used: number, byResults: number): number {
  return Math.min(limit - used, Math.ceil(resultShare * limit) - byResults);
}

/** Copies and revived history can bring results beyond their share. That costs jobs no room. */
function freeForJobs(limit: number, used: number, byResults: number): number {
  return limit - used + Math.max(0, byResults - Math.ceil(resultShare * limit));
}

function emptySlot(name: string): Slot {
  return { name, promised: noStamp, record: null, isSure: false, isCopy: false, expiresAt: 0 };
}
