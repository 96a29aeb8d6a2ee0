/**
 * Adds the time that a message spent in an outbox or in transit to the age of the records that it
 * carries (rule 14.8).
 */

import type { Message } from '../model/message.ts';
import type { StoredRecord } from '../model/record.ts';

type MessageWithRecords = Extract<Message, { type: 'write' | 'record' | 'copy' }>;

export function carriesRecords(message: Message): message is MessageWithRecords {
  return message.type === 'write' || message.type === 'record' || message.type === 'copy';
}

export function delayedBy(message: Message, ms: number): Message {
  if (ms <= 0 || !carriesRecords(message)) return message;
  if (message.type !== 'copy') return olderBy(message, ms);
  return { ...message, slots: message.slots.map((slot) => olderBy(slot, ms)) };
}

export function olderBy<T extends { readonly record: StoredRecord | null }>(of: T, ms: number): T {
  return { ...of, record: of.record && { ...of.record, ageMs: of.record.ageMs + ms } };
}
