/**
 * Masks record values in traced steps, because a `runOnce` result may be a secret. The core uses
 * only a value's length, so the steps can still be replayed.
 */

import type { Input } from '../../protocol/model/input.ts';
import { type Frame, isRecordMessage, type Message } from '../../protocol/model/message.ts';
import type { Output } from '../../protocol/model/output.ts';
import type { RecordContent, StoredRecord } from '../../protocol/model/record.ts';

export function hideInInput(input: Input): Input {
  if (input.type === 'frame') return { ...input, frame: hideInFrame(input.frame) };
  if (input.type === 'inherit') return { ...input, slots: input.slots.map(hideIn) };
  return input.type === 'write' ? hide(input) : input;
}

export function hideInOutput(output: Output): Output {
  if (output.type === 'frame') return { ...output, frame: hideInFrame(output.frame) };
  return output.type === 'recorded' ? hideIn(output) : output;
}

function hideInFrame(frame: Frame): Frame {
  const { messages } = frame;
  return messages.some(isRecordMessage)
    ? { ...frame, messages: messages.map(hideInMessage) }
    : frame;
}

function hideInMessage(message: Message): Message {
  if (message.type === 'copy') return { ...message, slots: message.slots.map(hideIn) };
  return message.type === 'write' || message.type === 'record' ? hideIn(message) : message;
}

function hideIn<T extends { readonly record: StoredRecord | null }>(holder: T): T {
  return { ...holder, record: holder.record && hide(holder.record) };
}

function hide<T extends RecordContent>(record: T): T {
  return { ...record, value: '*'.repeat(record.value.length) };
}
