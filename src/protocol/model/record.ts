/**
 * Types and helpers for records: small values that the voters keep even after their writer has
 * exited (protocol section 14).
 */

import type { Stamp } from './ids.ts';

/**
 * Maximum size of a record's value, in UTF-8 bytes. This is enough for 64 KiB of data in base64.
 */
export const recordValueBytesMax = 90_000;

/**
 * Size to which an existing record may always grow. A job's main record is smaller, so a full voter
 * never stops an existing job.
 */
export const smallBytesMax = 4_096;

/** Maximum number of slots in one COPY message. */
export const copySlotsMax = 1_000;

/** A record's version, which orders the writes to one name (rule 14.1). */
export interface RecordVersion {
  /** The token of the lock under which the record was written. */
  readonly token: Stamp;
  /** Sequence number that orders writes with the same token. */
  readonly serial: number;
}

/** The fields of a record that its writer supplies. The core treats `value` as opaque. */
export interface RecordContent {
  readonly value: string;
  /** Retention time after the write, in milliseconds. Must be a safe integer. */
  readonly keepMs: number;
  /** Whether to keep the record as history after `keepMs`, while there is room (rule 14.9). */
  readonly isHistory: boolean;
}

export interface StoredRecord extends RecordVersion, RecordContent {
  /** Time since the write, not counting the usual network delay (rule 14.8). */
  readonly ageMs: number;
}

/** Everything that a peer stores for one name. */
export interface RecordSlot {
  readonly name: string;
  /** The greatest token seen from a reader or writer (rule 14.3). */
  readonly promised: Stamp;
  readonly record: StoredRecord | null;
}

/** Returns a positive number if `one` is the later write, and 0 for the same write. */
export function compareVersions(one: RecordVersion | null, other: RecordVersion | null): number {
  return (one?.token ?? 0) - (other?.token ?? 0) || (one?.serial ?? 0) - (other?.serial ?? 0);
}

/** Name prefix of the records that store `runOnce` results. */
export const resultPrefix = 'lockmesh:once:';

/**
 * Returns the size that counts toward `recordBytesMax`. String lengths approximate bytes, because
 * names and values are mostly ASCII.
 */
export function sizeOf(name: string, record: RecordContent | null): number {
  return name.length + (record?.value.length ?? 0);
}

/**
 * A record as stored in a core. Peers exchange only a record's age, so each core computes the write
 * time on its own clock.
 */
export interface DatedRecord extends RecordVersion, RecordContent {
  /** Upper bound on the time of the write, on the monotonic clock (rule 14.8). */
  readonly writtenAt: number;
}

export function toDatedRecord(record: StoredRecord, now: number): DatedRecord {
  const { token, serial, value, keepMs, isHistory } = record;
  return { token, serial, value, keepMs, isHistory, writtenAt: now - record.ageMs };
}

export function toStoredRecord(record: DatedRecord, now: number): StoredRecord {
  const { token, serial, value, keepMs, isHistory } = record;
  return { token, serial, value, keepMs, isHistory, ageMs: now - record.writtenAt };
}

/**
 * Returns the later write (rule 14.1). For two copies of the same write, returns the one with the
 * earlier `writtenAt`, which is more accurate.
 */
export function newer(one: DatedRecord | null, other: DatedRecord | null): DatedRecord | null {
  if (one === null || other === null) return one ?? other;
  const order = compareVersions(one, other) || other.writtenAt - one.writtenAt;
  return order < 0 ? other : one;
}
