/** A record inside one core. Only its age travels, so each core dates it by its own clock. */

import {
  compareVersions,
  type RecordContent,
  type RecordVersion,
  type StoredRecord,
} from '../model/record.ts';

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
