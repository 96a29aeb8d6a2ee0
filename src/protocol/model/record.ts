/** A record: a small value that the voters keep beyond the life of its writer (section 14). */

import type { Stamp } from './ids.ts';

/** The most bytes of UTF-8 in the value of a record. 64 KiB fit, as base64. */
export const recordValueBytesMax = 90_000;

/** The most slots in one COPY. */
export const copySlotsMax = 1_000;

/** Orders the writes of one name (rule 14.1). */
export interface RecordVersion {
  /** The token of the lock under which the record was written. */
  readonly token: Stamp;
  /** Orders the writes with one token. */
  readonly serial: number;
}

/** What a writer chooses. The core never looks into `value`. */
export interface RecordContent {
  readonly value: string;
  /** For how long after the write the record must be kept. A safe integer. */
  readonly keepMs: number;
  /** Whether the record stays beyond `keepMs` while there is room (rule 14.9). */
  readonly isHistory: boolean;
}

export interface StoredRecord extends RecordVersion, RecordContent {
  /** The time since the write, less the usual delay of the network (rule 14.8). */
  readonly ageMs: number;
}

/** All that a peer keeps for one name. */
export interface RecordSlot {
  readonly name: string;
  /** The greatest token of a reader or a writer (rule 14.3). */
  readonly promised: Stamp;
  readonly record: StoredRecord | null;
}

/** Positive if `one` is the later write, and 0 for the same write. */
export function compareVersions(one: RecordVersion | null, other: RecordVersion | null): number {
  return (one?.token ?? 0) - (other?.token ?? 0) || (one?.serial ?? 0) - (other?.serial ?? 0);
}

/** The names of the results of `runOnce` begin with this text. */
export const resultPrefix = 'lockmesh:once:';

/** The size that counts against `recordBytesMax`. Names and values are mostly ASCII. */
export function sizeOf(name: string, record: RecordContent | null): number {
  return name.length + (record?.value.length ?? 0);
}

/** A record inside one core. Only its age travels, so each core dates it by its own clock. */
export interface DatedRecord extends RecordVersion, RecordContent {
  /** By the monotonic clock. The write happened at this time, or earlier (rule 14.8). */
  readonly writtenAt: number;
}

export function dated(record: StoredRecord, now: number): DatedRecord {
  const { token, serial, value, keepMs, isHistory } = record;
  return { token, serial, value, keepMs, isHistory, writtenAt: now - record.ageMs };
}

export function aged(record: DatedRecord, now: number): StoredRecord {
  const { token, serial, value, keepMs, isHistory } = record;
  return { token, serial, value, keepMs, isHistory, ageMs: now - record.writtenAt };
}

/** The later write (rule 14.1). Of two copies of one write, the earlier date is more exact. */
export function newer(one: DatedRecord | null, other: DatedRecord | null): DatedRecord | null {
  if (one === null || other === null) return one ?? other;
  const order = compareVersions(one, other) || other.writtenAt - one.writtenAt;
  return order < 0 ? other : one;
}
