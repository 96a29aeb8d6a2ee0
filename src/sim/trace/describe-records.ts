/** Formats the inputs, messages and outputs for replicated records. Values are never shown. */

import { unreachable } from '../../protocol/model/assert.ts';
import type { Stamp } from '../../protocol/model/ids.ts';
import type { RecordCall } from '../../protocol/model/input.ts';
import type { RecordAnswer, RecordMessage } from '../../protocol/model/message.ts';
import type {
  Peeked,
  Recorded,
  RecordsChanged,
  RecordsForgotten,
} from '../../protocol/model/output.ts';
import type { RecordSlot, StoredRecord } from '../../protocol/model/record.ts';

type Show = (stamp: Stamp) => string;

/** Maximum number of record slots on one line. */
const slotsMax = 4;

export function describeRecordCall(call: RecordCall, show: Show): string {
  if (call.type === 'inherit') return `inherit ${describeSlots(call.slots, show)}`;
  if (call.type === 'peek') return `peek ${call.peek} ${call.name}`;
  const keep = call.type === 'write' ? ` keep=${call.keepMs}` : '';
  const request = `${call.type} claim=${call.claim} ${call.name}${keep}`;
  return call.isAdvisory ? `${request} advisory` : request;
}

export function describeRecordMessage(message: RecordMessage, show: Show): string {
  switch (message.type) {
    case 'read':
      return `read request=${message.request} ${message.name} token=${show(message.token)}`;
    case 'write':
      return `write request=${message.request} ${message.name}${describe(message.record, show)}`;
    case 'record':
      return `record request=${message.request} ${describeResult(message, show)}`;
    case 'copy':
      return `copy ${describeSlots(message.slots, show)}${message.ends ? ` ${message.ends}` : ''}`;
    case 'offer':
      return message.isFirst ? 'offer first' : 'offer';
    case 'fetch':
    case 'copied':
      return message.type;
    default:
      return unreachable(message);
  }
}

export function describeRecordOutput(
  output: Recorded | RecordsChanged | Peeked | RecordsForgotten,
  show: Show,
): string {
  if (output.type === 'peeked') return `peeked ${output.peek}`;
  if (output.type === 'forgotten') return `records forgotten by [${output.voters.join(' ')}]`;
  if (output.type === 'recorded') {
    return `recorded claim=${output.claim} ${describeResult(output, show)}`;
  }
  const missing = output.missing.length > 0 ? ` missing=[${output.missing.join(' ')}]` : '';
  return `records ${output.state}${missing}`;
}

function describeResult(result: Recorded | RecordAnswer, show: Show): string {
  const old = result.hasOldPeer ? ' old-peer' : '';
  return `${result.outcome}${describe(result.record, show)}${old}`;
}

function describeSlots(slots: readonly RecordSlot[], show: Show): string {
  const shown = slots.slice(0, slotsMax).map(({ name, promised, record }) => {
    return `${name} promised=${show(promised)}${describe(record, show)}`;
  });
  const more = slots.length > slotsMax ? `; ${slots.length - slotsMax} more` : '';
  return `[${shown.join('; ')}${more}]`;
}

function describe(record: StoredRecord | null, show: Show): string {
  if (record === null) return '';
  const { ageMs, keepMs, serial, token } = record;
  return ` version=${show(token)}/${serial} age=${ageMs} keep=${keepMs}`;
}
