/**
 * Encodes and decodes frames. On the wire, a frame consists of nested arrays of integers and
 * strings:
 *
 *     [sequence, stamp, echo, clock, [[tag, field, …], …]]
 */

import { assert } from '../model/assert.ts';
import * as ids from '../model/ids.ts';
import type { Frame, Message } from '../model/message.ts';
import { type FieldSink, type FieldSource, integerMax } from './fields.ts';
import { type Layout, layouts } from './layouts.ts';

export type ParseResult =
  { readonly ok: true; readonly frame: Frame } | { readonly ok: false; readonly error: string };

const messagesMax = 100_000;

const byType = new Map<string, Layout<Message>>(Object.entries(layouts));
const byTag: { readonly type: string; readonly layout: Layout<Message> }[] = [];
for (const [type, layout] of byType) byTag[layout.tag] = { type, layout };

/** Maximum number of values in a message, including its tag. */
const lengthMax = 1 + Math.max(...Object.values(layouts).map(({ length }) => length));

export function writeFrame(frame: Frame, to: FieldSink): void {
  to.array(5);
  to.integer(frame.sequence);
  to.integer(frame.stamp);
  to.integer(frame.echo);
  to.integer(frame.clock);
  to.array(frame.messages.length);
  for (const message of frame.messages) {
    const layout = byType.get(message.type);
    assert(layout !== undefined, 'each message has a known type');
    to.array(1 + layout.length);
    to.integer(layout.tag);
    layout.write(message, to);
  }
}

/** Decodes a frame, and never throws. The caller must check that no bytes follow the frame. */
export function readFrame(from: FieldSource): ParseResult {
  from.array('frame', 5, 5);
  const sequence = from.integer('frame: sequence', 1, integerMax);
  const stamp = ids.leaseTimeMs(from.integer('frame: stamp', 1, integerMax));
  const echo = ids.leaseTimeMs(from.integer('frame: echo', 0, integerMax));
  const clock = ids.stamp(from.integer('frame: clock', 0, integerMax));
  const messages: Message[] = [];
  const length = from.array('frame: messages', 0, messagesMax);
  for (let left = length; left > 0 && from.fault === undefined; left--) {
    const message = readMessage(from);
    if (message !== undefined) messages.push(message);
  }
  const { fault } = from;
  if (fault !== undefined) return { ok: false, error: fault };
  return { ok: true, frame: { sequence, stamp, echo, clock, messages } };
}

/** Decodes one message. After an error, the result is `undefined` or meaningless. */
function readMessage(from: FieldSource): Message | undefined {
  const length = from.array('message', 1, lengthMax);
  const known = byTag[from.integer('message: tag', 1, byTag.length - 1)];
  if (known === undefined) return undefined;
  const wanted = 1 + known.layout.length;
  if (length !== wanted) from.refuse(known.type, `an array of ${wanted}`, `an array of ${length}`);
  return known.layout.read(from);
}
