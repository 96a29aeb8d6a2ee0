/** Defines the wire format of each message type: its numeric tag and its fields. */

import * as ids from '../model/ids.ts';
import type { Holder, Hop, Leading, Message, Resource, RoundInfo } from '../model/message.ts';
import {
  copySlotsMax,
  type RecordSlot,
  recordValueBytesMax,
  type StoredRecord,
} from '../model/record.ts';
import {
  hopNamesMax,
  hopsMax,
  isExclusive,
  isName,
  nameBytesMax,
  namesMax,
  valueBytesMax,
} from '../model/resources.ts';
import {
  checkedText,
  type Field,
  type FieldSink,
  type FieldSource,
  type Fields,
  integer,
  integerMax,
  list,
  oneOf,
  optional,
  quoted,
  type Row,
  row,
  text,
  tuple,
} from './fields.ts';
import { readState, writeState } from './state.ts';

type Type = Message['type'];
type MessageOf<Of extends Type> = Extract<Message, { type: Of }>;
type BodyOf<Of extends Type> = Omit<MessageOf<Of>, 'type'>;

/** A message's wire format: an array that contains the tag, followed by the fields. */
export interface Layout<Of> extends Row<Of> {
  readonly tag: number;
}

const roundsMax = 10_000;
const holdersMax = 64;

/** Maximum record age. An age is added to other times, and the sum must remain a safe integer. */
const ageMsMax = 2 ** 50;

/** Maximum number of names that are checked for duplicates pairwise. Longer lists use a set. */
const pairwiseMax = 8;

const count = integer(Number, 0);
const flag = oneOf<boolean>(false, true);
const stamp: Field<ids.Stamp> = { read: readStamp, write: count.write };
const round: Field<ids.RoundNumber> = { read: readRound, write: count.write };
const generation = integer(ids.generation, 1);
const incarnation = integer(ids.incarnation, 1);
const session = integer(ids.sessionNumber, 0);
const look = integer(ids.lookNumber, 1);
const name = checkedText(nameBytesMax, isName, { wanted: 'a name', placeholder: '' });
const peer = checkedText(ids.peerIdLengthMax, ids.isPeerId, {
  wanted: 'a peer id',
  placeholder: ids.peerId('-'),
});
const roundId = checkedText(ids.roundIdLengthMax, ids.isRoundId, {
  wanted: 'round ids',
  placeholder: ids.roundId(ids.peerId('-'), ids.incarnation(1), ids.roundNumber(1)),
});
const roundIds = list(roundId, roundsMax);
const holders = list(tuple<Holder>('holder', { peer, heldForMs: count }), holdersMax);
const value = text(valueBytesMax);
const optionalValue = optional(value);

/** A name, or `null` for all names, which is encoded as the empty string. */
const nameOrAll: Field<string | null> = {
  read(from, label) {
    const given = from.text(label, nameBytesMax);
    if (given !== '' && !isName(given)) from.refuse(label, 'a name', quoted(given));
    return given === '' ? null : given;
  },
  write: (given, to) => to.text(given ?? ''),
};

/** A hold duration, encoded as its value plus 1, so that 0 can mean a waiting round (`null`). */
const heldForMs: Field<number | null> = {
  read(from, label) {
    const held = count.read(from, label);
    return held === 0 ? null : held - 1;
  },
  write: (ms, to) => to.integer(ms === null ? 0 : ms + 1),
};

const leader: Field<Leading | null> = {
  read(from, label) {
    const length = from.array(label, 0, 2);
    if (length === 1) from.refuse(label, 'an array of 0 or 2', 'an array of 1');
    return length === 0 ? null : { peer: peer.read(from, label), value: value.read(from, label) };
  },
  write(leading, to) {
    to.array(leading === null ? 0 : 2);
    if (leading === null) return;
    to.text(leading.peer);
    to.text(leading.value);
  },
};

const roundInfo = tuple<RoundInfo>('view', {
  peer,
  incarnation,
  round,
  resources: { read: readResources, write: writeResources },
  heldForMs,
  ticket: stamp,
  token: stamp,
  isStealing: flag,
});
const roundInfos = list(roundInfo, roundsMax);

const names = list(text(nameBytesMax), hopNamesMax);
const hop = { peer, incarnation, round, via: round, voter: peer, holds: names, wants: names };
const path = list(tuple<Hop>('path', hop), hopsMax);
const probe = { round, origin: roundId, ticket: stamp, attempt: count, path, passed: count };

const stored = tuple<StoredRecord>('record', {
  token: stamp,
  serial: count,
  ageMs: integer(Number, 0, ageMsMax),
  keepMs: count,
  isHistory: flag,
  value: text(recordValueBytesMax),
});
const record = optional(stored);
const slots = list(tuple<RecordSlot>('copy', { name, promised: stamp, record }), copySlotsMax);
const outcome = oneOf('ok', 'stale', 'full', 'copy');

/**
 * The layout of every message type. Never reuse a tag for a different message. PREPARE, VOTE,
 * COMMIT and RELEASE have their own readers and writers for speed, because every lock needs them.
 * VIEW and STATE have their own because they pack several properties into one value.
 */
export const layouts: { readonly [Of in Type]: Layout<MessageOf<Of>> } = {
  hello: layout(1, 'hello', { incarnation, session, recovering: flag }),
  settled: layout(2, 'settled', { incarnation }),
  recovered: layout(3, 'recovered', {}),
  live: layout(4, 'live', { first: round, last: round, rounds: list(round, roundsMax) }),
  prepare: { tag: 5, length: 7, read: readPrepare, write: writePrepare },
  vote: { tag: 6, length: 5, read: readVote, write: writeVote },
  refuse: layout(7, 'refuse', { round, reason: oneOf('busy', 'overloaded'), holders }),
  queued: layout(8, 'queued', { round, ahead: count, holders, floor: stamp }),
  inquire: layout(9, 'inquire', { round, generation }),
  yield: layout(10, 'yield', { round, generation }),
  commit: { tag: 11, length: 2, read: readCommit, write: writeRoundAndToken },
  abort: layout(12, 'abort', { round }),
  release: { tag: 13, length: 2, read: readRelease, write: writeRoundAndToken },
  contended: layout(14, 'contended', { round }),
  watch: layout(15, 'watch', { incarnation, round }),
  look: layout(16, 'look', { look, name: nameOrAll }),
  view: { tag: 17, length: 3, read: readView, write: writeView },
  revoke: layout(18, 'revoke', { round, token: stamp }),
  observe: layout(19, 'observe', { name, isOn: flag }),
  leader: layout(20, 'leader', { name, token: stamp, leader }),
  probe: withinPath(layout(21, 'probe', probe)),
  chase: withinPath(layout(22, 'chase', { ...probe, isShared: flag })),
  state: { tag: 23, length: 8, read: readState, write: writeState },
  read: layout(24, 'read', { request: count, name, token: stamp }),
  write: layout(25, 'write', { request: count, name, record: stored }),
  record: layout(26, 'record', { request: count, outcome, hasOldPeer: flag, record }),
  offer: layout(27, 'offer', { isFirst: flag }),
  fetch: layout(28, 'fetch', {}),
  copy: layout(29, 'copy', { slots, ends: oneOf(null, 'partial', 'complete') }),
  copied: layout(30, 'copied', {}),
};

function layout<Of extends Type>(
  tag: number,
  type: Of,
  fields: Fields<BodyOf<Of>>,
): Layout<{ type: Of } & BodyOf<Of>> {
  const { length, read, write } = row(type, fields);
  return { tag, length, read: (from) => Object.assign({ type }, read(from)), write };
}

/** Adds a check that rejects a probe whose position (`passed`) is beyond the end of its path. */
function withinPath<Of extends MessageOf<'probe' | 'chase'>>(unchecked: Layout<Of>): Layout<Of> {
  const read = (from: FieldSource): Of => {
    const message = unchecked.read(from);
    const { passed, path, type } = message;
    if (passed > path.length) from.refuse(`${type}: passed`, `at most ${path.length}`, `${passed}`);
    return message;
  };
  return { ...unchecked, read };
}

function readRound(from: FieldSource, label: string): ids.RoundNumber {
  return ids.roundNumber(from.integer(label, 1, integerMax));
}

function readStamp(from: FieldSource, label: string): ids.Stamp {
  return ids.stamp(from.integer(label, 0, integerMax));
}

function readPrepare(from: FieldSource): MessageOf<'prepare'> {
  const number = readRound(from, 'prepare: round');
  const resources = readResources(from, 'prepare: resources');
  const ticket = readStamp(from, 'prepare: ticket');
  const token = readStamp(from, 'prepare: token');
  const flags = from.integer('prepare: flags', 0, 13);
  if ((flags & 10) === 10) from.refuse('prepare: flags', 'a try or a steal', 'both');
  // A committed stealing round may be shared, after a downgrade (rule 8.9).
  if ((flags & 9) === 8 && !resources.every(isExclusive)) {
    from.refuse('prepare: resources', 'exclusive ones of a steal', 'shared');
  }
  const bound = from.integer('prepare: maxHold', 0, integerMax);
  return {
    type: 'prepare',
    round: number,
    resources,
    ticket,
    token,
    committed: flags % 2 === 1,
    patience: (flags & 8) !== 0 ? 'steal' : (flags & 2) !== 0 ? 'try' : 'wait',
    maxHoldMs: bound === 0 ? Number.POSITIVE_INFINITY : bound,
    lingers: (flags & 4) !== 0,
    value: optionalValue.read(from, 'prepare: value'),
  };
}

function writePrepare(message: MessageOf<'prepare'>, to: FieldSink): void {
  const { committed, patience, maxHoldMs, lingers } = message;
  to.integer(message.round);
  writeResources(message.resources, to);
  to.integer(message.ticket);
  to.integer(message.token);
  const flags = (committed ? 1 : 0) + (lingers ? 4 : 0);
  to.integer(flags + (patience === 'try' ? 2 : patience === 'steal' ? 8 : 0));
  to.integer(maxHoldMs === Number.POSITIVE_INFINITY ? 0 : maxHoldMs);
  optionalValue.write(message.value, to);
}

function readVote(from: FieldSource): MessageOf<'vote'> {
  return {
    type: 'vote',
    round: readRound(from, 'vote: round'),
    generation: ids.generation(from.integer('vote: generation', 1, integerMax)),
    token: readStamp(from, 'vote: token'),
    after: roundIds.read(from, 'vote: after'),
    floor: readStamp(from, 'vote: floor'),
  };
}

function writeVote(message: MessageOf<'vote'>, to: FieldSink): void {
  to.integer(message.round);
  to.integer(message.generation);
  to.integer(message.token);
  roundIds.write(message.after, to);
  to.integer(message.floor);
}

function readCommit(from: FieldSource): MessageOf<'commit'> {
  const number = readRound(from, 'commit: round');
  return { type: 'commit', round: number, token: readStamp(from, 'commit: token') };
}

function readRelease(from: FieldSource): MessageOf<'release'> {
  const number = readRound(from, 'release: round');
  return { type: 'release', round: number, token: readStamp(from, 'release: token') };
}

function writeRoundAndToken(message: MessageOf<'commit' | 'release'>, to: FieldSink): void {
  to.integer(message.round);
  to.integer(message.token);
}

function readView(from: FieldSource): MessageOf<'view'> {
  const number = look.read(from, 'view: look');
  const flags = from.integer('view: flags', 0, 3);
  const seen = roundInfos.read(from, 'view: sights');
  return { type: 'view', look: number, sights: seen, isLast: flags % 2 === 1, isCut: flags >= 2 };
}

function writeView(message: MessageOf<'view'>, to: FieldSink): void {
  to.integer(message.look);
  to.integer((message.isLast ? 1 : 0) + (message.isCut ? 2 : 0));
  roundInfos.write(message.sights, to);
}

function readResources(from: FieldSource, label: string): readonly Resource[] {
  const size = from.array(label, 1, namesMax);
  const resources = [readResource(from, label)];
  if (size <= 1) return resources;
  const seen = size > pairwiseMax ? new Set(resources.map((each) => each.name)) : undefined;
  for (let left = size - 1; left > 0 && from.fault === undefined; left--) {
    const resource = readResource(from, label);
    const isRepeat = seen?.has(resource.name) ?? resources.some((r) => r.name === resource.name);
    if (isRepeat) from.refuse(label, 'distinct names', quoted(resource.name));
    seen?.add(resource.name);
    resources.push(resource);
  }
  return resources;
}

function readResource(from: FieldSource, label: string): Resource {
  const isShared = from.isAtArray;
  if (isShared) from.array(label, 1, 1);
  return { name: name.read(from, label), mode: isShared ? 'shared' : 'exclusive' };
}

/** Writes a shared name as a one-element array, and the more common exclusive name as a string. */
function writeResources(resources: readonly Resource[], to: FieldSink): void {
  to.array(resources.length);
  for (const resource of resources) {
    if (resource.mode === 'shared') to.array(1);
    to.text(resource.name);
  }
}
