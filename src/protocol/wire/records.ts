/** Writes and reads the messages about records (section 14). */

import { unreachable } from '../model/assert.ts';
import { type Stamp, stamp } from '../model/ids.ts';
import type { RecordMessage } from '../model/message.ts';
import {
  copySlotsMax,
  type RecordSlot,
  recordValueBytesMax,
  type StoredRecord,
} from '../model/record.ts';
import { isName, nameBytesMax } from '../model/resources.ts';
import type { FieldSink, FieldSource } from './fields.ts';
import { tags } from './tags.ts';

const integerMax: number = Number.MAX_SAFE_INTEGER;

/** An age is added to other times, and the sum must still be a safe integer. */
const ageMsMax = 2 ** 50;

/** The index of each value is its number on the wire. */
const outcomes = ['ok', 'stale', 'full', 'copy'] as const;
const endings = [null, 'partial', 'complete'] as const;

/** Writes the fields after the tag. */
export function writeRecordMessage(message: RecordMessage, to: FieldSink): void {
  switch (message.type) {
    case 'read':
      to.integer(message.request);
      to.text(message.name);
      return to.integer(message.token);
    case 'write':
      to.integer(message.request);
      to.text(message.name);
      return writeRecord(message.record, to);
    case 'record':
      to.integer(message.request);
      to.integer(outcomes.indexOf(message.outcome));
      to.integer(message.hasOldPeer ? 1 : 0);
      return writeOptionalRecord(message.record, to);
    case 'copy':
      to.array(message.slots.length);
      for (const { name, promised, record } of message.slots) {
        to.array(3);
        to.text(name);
        to.integer(promised);
        writeOptionalRecord(record, to);
      }
      return to.integer(endings.indexOf(message.ends));
    case 'offer':
      return to.integer(message.isFirst ? 1 : 0);
    case 'fetch':
    case 'copied':
      return;
    default:
      return unreachable(message);
  }
}

function writeOptionalRecord(record: StoredRecord | null, to: FieldSink): void {
  to.array(record === null ? 0 : 1);
  if (record !== null) writeRecord(record, to);
}

function writeRecord(record: StoredRecord, to: FieldSink): void {
  to.array(6);
  to.integer(record.token);
  to.integer(record.serial);
  to.integer(record.ageMs);
  to.integer(record.keepMs);
  to.integer(record.isHistory ? 1 : 0);
  to.text(record.value);
}

/** @returns `undefined` for the tag of another message */
export function readRecordMessage(from: FieldSource, tag: number): RecordMessage | undefined {
  switch (tag) {
    case tags.read: {
      const request = from.integer('read: request', 0, integerMax);
      const name = readName(from, 'read: name');
      return { type: 'read', request, name, token: readStamp(from, 'read: token') };
    }
    case tags.write: {
      const request = from.integer('write: request', 0, integerMax);
      const name = readName(from, 'write: name');
      return { type: 'write', request, name, record: readRecord(from, 'write') };
    }
    case tags.record: {
      const request = from.integer('record: request', 0, integerMax);
      const outcome = outcomes[from.integer('record: outcome', 0, 3)] ?? 'ok';
      const hasOldPeer = from.integer('record: old peer', 0, 1) === 1;
      const record = readOptionalRecord(from, 'record');
      return { type: 'record', request, outcome, record, hasOldPeer };
    }
    case tags.copy: {
      const slots: RecordSlot[] = [];
      const length = from.array('copy: slots', 0, copySlotsMax);
      while (slots.length < length && from.fault === undefined) slots.push(readSlot(from));
      return { type: 'copy', slots, ends: endings[from.integer('copy: ends', 0, 2)] ?? null };
    }
    case tags.offer:
      return { type: 'offer', isFirst: from.integer('offer: first', 0, 1) === 1 };
    case tags.fetch:
      return { type: 'fetch' };
    case tags.copied:
      return { type: 'copied' };
    default:
      return undefined;
  }
}

function readSlot(from: FieldSource): RecordSlot {
  from.array('copy: slot', 3, 3);
  const name = readName(from, 'copy: name');
  const promised = readStamp(from, 'copy: promised');
  return { name, promised, record: readOptionalRecord(from, 'copy') };
}

function readOptionalRecord(from: FieldSource, type: string): StoredRecord | null {
  return from.array(`${type}: record`, 0, 1) === 1 ? readRecord(from, type) : null;
}

function readRecord(from: FieldSource, type: string): StoredRecord {
  from.array(`${type}: record`, 6, 6);
  const token = readStamp(from, `${type}: token`);
  const serial = from.integer(`${type}: serial`, 0, integerMax);
  const ageMs = from.integer(`${type}: age`, 0, ageMsMax);
  const keepMs = from.integer(`${type}: keep`, 0, integerMax);
  const isHistory = from.integer(`${type}: history`, 0, 1) === 1;
  const value = from.text(`${type}: value`, recordValueBytesMax);
  return { token, serial, value, keepMs, isHistory, ageMs };
}

function readName(from: FieldSource, field: string): string {
  const name = from.text(field, nameBytesMax);
  if (!isName(name)) from.refuse(field, 'a name', JSON.stringify(name));
  return name;
}

function readStamp(from: FieldSource, field: string): Stamp {
  return stamp(from.integer(field, 0, integerMax));
}
