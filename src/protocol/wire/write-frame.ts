/** Writes a frame value by value. tags.ts shows the layout. */

import { unreachable } from '../model/assert.ts';
import {
  type Frame,
  type Holder,
  type Hop,
  isRecordMessage,
  type Message,
  type Prepare,
  type RecordMessage,
  type Resource,
  type RoundInfo,
} from '../model/message.ts';
import type { FieldSink } from './fields.ts';
import { writeRecordMessage } from './records.ts';
import { writeState } from './state.ts';
import { lengths, tags } from './tags.ts';

export type { FieldSink };

export function writeFrame(frame: Frame, to: FieldSink): void {
  const { messages } = frame;
  to.array(5);
  to.integer(frame.sequence);
  to.integer(frame.stamp);
  to.integer(frame.echo);
  to.integer(frame.clock);
  to.array(messages.length);
  for (const message of messages) writeMessage(message, to);
}

/** Every grant needs these messages. A constant tag is faster than a look-up by type. */
function writeMessage(message: Message, to: FieldSink): void {
  switch (message.type) {
    case 'prepare':
      return writePrepare(message, to);
    case 'vote':
      begin(to, tags.vote);
      to.integer(message.round);
      to.integer(message.generation);
      to.integer(message.token);
      writeTexts(message.after, to);
      return to.integer(message.floor);
    case 'commit':
    case 'release':
      begin(to, message.type === 'commit' ? tags.commit : tags.release);
      to.integer(message.round);
      return to.integer(message.token);
    case 'state':
      begin(to, tags.state);
      return writeState(message, to);
    default:
      begin(to, tags[message.type]);
      return isRecordMessage(message) ? writeRecordMessage(message, to) : writeFields(message, to);
  }
}

type OtherMessage = Exclude<
  Message,
  { type: 'prepare' | 'vote' | 'commit' | 'release' | 'state' } | RecordMessage
>;

function writeFields(message: OtherMessage, to: FieldSink): void {
  switch (message.type) {
    case 'queued':
      to.integer(message.round);
      to.integer(message.ahead);
      writeHolders(message.holders, to);
      return to.integer(message.floor);
    case 'inquire':
    case 'yield':
      to.integer(message.round);
      return to.integer(message.generation);
    case 'refuse':
      to.integer(message.round);
      to.integer(message.reason === 'busy' ? 0 : 1);
      return writeHolders(message.holders, to);
    case 'abort':
    case 'contended':
      return to.integer(message.round);
    case 'revoke':
      to.integer(message.round);
      return to.integer(message.token);
    case 'watch':
      to.integer(message.incarnation);
      return to.integer(message.round);
    case 'look':
      to.integer(message.look);
      return to.text(message.name ?? '');
    case 'view':
      to.integer(message.look);
      to.integer((message.isLast ? 1 : 0) + (message.isCut ? 2 : 0));
      return writeRoundInfos(message.sights, to);
    case 'observe':
      to.text(message.name);
      return to.integer(message.isOn ? 1 : 0);
    case 'leader': {
      const { name, token, leader } = message;
      to.text(name);
      to.integer(token);
      return writeTexts(leader === null ? [] : [leader.peer, leader.value], to);
    }
    case 'probe':
    case 'chase':
      to.integer(message.round);
      to.text(message.origin);
      to.integer(message.ticket);
      to.integer(message.attempt);
      writePath(message.path, to);
      to.integer(message.passed);
      if (message.type === 'chase') to.integer(message.isShared ? 1 : 0);
      return;
    case 'hello':
      to.integer(message.incarnation);
      to.integer(message.session);
      return to.integer(message.recovering ? 1 : 0);
    case 'settled':
      return to.integer(message.incarnation);
    case 'recovered':
      return;
    case 'live':
      to.integer(message.first);
      to.integer(message.last);
      to.array(message.rounds.length);
      for (const round of message.rounds) to.integer(round);
      return;
    default:
      return unreachable(message);
  }
}

function begin(to: FieldSink, tag: number): void {
  to.array(lengths[tag] ?? 0);
  to.integer(tag);
}

function writePrepare(message: Prepare, to: FieldSink): void {
  const { resources, committed, patience, maxHoldMs, lingers, value } = message;
  begin(to, tags.prepare);
  to.integer(message.round);
  writeResources(resources, to);
  to.integer(message.ticket);
  to.integer(message.token);
  const flags = (committed ? 1 : 0) + (lingers ? 4 : 0);
  to.integer(flags + (patience === 'try' ? 2 : patience === 'steal' ? 8 : 0));
  to.integer(maxHoldMs === Number.POSITIVE_INFINITY ? 0 : maxHoldMs);
  to.array(value === null ? 0 : 1);
  if (value !== null) to.text(value);
}

/** A shared name is wrapped in an array. An exclusive name is bare, because it is more common. */
function writeResources(resources: readonly Resource[], to: FieldSink): void {
  to.array(resources.length);
  for (const { name, mode } of resources) {
    if (mode === 'shared') to.array(1);
    to.text(name);
  }
}

function writeTexts(texts: readonly string[], to: FieldSink): void {
  to.array(texts.length);
  for (const text of texts) to.text(text);
}

function writeHolders(holders: readonly Holder[], to: FieldSink): void {
  to.array(holders.length);
  for (const { peer, heldForMs } of holders) {
    to.array(2);
    to.text(peer);
    to.integer(heldForMs);
  }
}

function writeRoundInfos(infos: readonly RoundInfo[], to: FieldSink): void {
  to.array(infos.length);
  for (const info of infos) {
    to.array(8);
    to.text(info.peer);
    to.integer(info.incarnation);
    to.integer(info.round);
    writeResources(info.resources, to);
    to.integer(info.heldForMs === null ? 0 : info.heldForMs + 1);
    to.integer(info.ticket);
    to.integer(info.token);
    to.integer(info.isStealing ? 1 : 0);
  }
}

function writePath(path: readonly Hop[], to: FieldSink): void {
  to.array(path.length);
  for (const hop of path) {
    to.array(7);
    to.text(hop.peer);
    to.integer(hop.incarnation);
    to.integer(hop.round);
    to.integer(hop.via);
    to.text(hop.voter);
    writeTexts(hop.holds, to);
    writeTexts(hop.wants, to);
  }
}
