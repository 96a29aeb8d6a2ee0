/**
 * Reads a frame and checks each field. tags.ts shows the layout.
 *
 * After the first invalid field, every reader returns a harmless value. So only loops and the end
 * of `readFrame` check `fault`. A peer that follows the protocol never causes a fault.
 */

import * as ids from '../model/ids.ts';
import type {
  Frame,
  Holder,
  Hop,
  Leading,
  Message,
  Resource,
  RoundInfo,
} from '../model/message.ts';
import {
  hopNamesMax,
  hopsMax,
  isExclusive,
  isName,
  nameBytesMax,
  namesMax,
  valueBytesMax,
} from '../model/resources.ts';
import type { FieldSource } from './fields.ts';
import { readRecordMessage } from './records.ts';
import { readState } from './state.ts';
import { lengths, tags } from './tags.ts';

export type { FieldSource };

export type ParseResult =
  | { readonly ok: true; readonly frame: Frame }
  | { readonly ok: false; readonly error: string };

type Field<Value> = (from: FieldSource, name: string) => Value;

const integerMax: number = Number.MAX_SAFE_INTEGER;
const messagesMax = 100_000;
const roundsMax = 10_000;
const holdersMax = 64;

/** Up to this many names are compared in pairs to find a repeat. More names go into a set. */
const comparedMax = 8;

/** Placeholders for invalid fields. */
const noPeer = ids.peerId('-');
const noRound = ids.roundId(noPeer, ids.incarnation(1), ids.roundNumber(1));

const roundsField = listOf(roundField, roundsMax);
const roundIdsField = listOf(roundIdField, roundsMax);
const roundInfosField = listOf(readRoundInfo, roundsMax);
const holdersField = listOf(holderField, holdersMax);
const pathField = listOf(readHop, hopsMax);
const namesField = listOf((from, name) => from.text(name, nameBytesMax), hopNamesMax);

/** Never throws. The caller must check that no bytes follow the frame. */
export function readFrame(from: FieldSource): ParseResult {
  from.array('frame', 5, 5);
  const sequence = from.integer('frame: sequence', 1, integerMax);
  const stamp = ids.leaseTimeMs(from.integer('frame: stamp', 1, integerMax));
  const echo = ids.leaseTimeMs(from.integer('frame: echo', 0, integerMax));
  const clock = stampField(from, 'frame: clock');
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

/** After a fault, the result is `undefined` or meaningless. */
function readMessage(from: FieldSource): Message | undefined {
  const length = from.array('message', 1, 9);
  const tag = from.integer('message: tag', 1, lengths.length - 1);
  if (length !== lengths[tag]) refuseLength(from, tag, length);
  switch (tag) {
    case tags.prepare:
      return readPrepare(from);
    case tags.vote:
      return readVote(from);
    case tags.commit: {
      const round = roundField(from, 'commit: round');
      return { type: 'commit', round, token: stampField(from, 'commit: token') };
    }
    case tags.release: {
      const round = roundField(from, 'release: round');
      return { type: 'release', round, token: stampField(from, 'release: token') };
    }
    case tags.queued: {
      const round = roundField(from, 'queued: round');
      const ahead = count(from, 'queued: ahead');
      const holders = holdersField(from, 'queued: holders');
      return { type: 'queued', round, ahead, holders, floor: stampField(from, 'queued: floor') };
    }
    case tags.refuse: {
      const round = roundField(from, 'refuse: round');
      const reason = from.integer('refuse: reason', 0, 1) === 0 ? 'busy' : 'overloaded';
      return { type: 'refuse', round, reason, holders: holdersField(from, 'refuse: holders') };
    }
    case tags.inquire: {
      const round = roundField(from, 'inquire: round');
      return { type: 'inquire', round, generation: generationField(from, 'inquire: generation') };
    }
    case tags.yield: {
      const round = roundField(from, 'yield: round');
      return { type: 'yield', round, generation: generationField(from, 'yield: generation') };
    }
    case tags.abort:
      return { type: 'abort', round: roundField(from, 'abort: round') };
    case tags.contended:
      return { type: 'contended', round: roundField(from, 'contended: round') };
    case tags.revoke: {
      const round = roundField(from, 'revoke: round');
      return { type: 'revoke', round, token: stampField(from, 'revoke: token') };
    }
    case tags.watch: {
      const incarnation = incarnationField(from, 'watch: incarnation');
      return { type: 'watch', incarnation, round: roundField(from, 'watch: round') };
    }
    default:
      return readRareMessage(from, tag);
  }
}

/** Reads the messages of new links, queries, elections, deadlock probes and records. */
function readRareMessage(from: FieldSource, tag: number): Message | undefined {
  switch (tag) {
    case tags.hello: {
      const incarnation = incarnationField(from, 'hello: incarnation');
      const session = ids.sessionNumber(count(from, 'hello: session'));
      const recovering = from.integer('hello: recovering', 0, 1) === 1;
      return { type: 'hello', incarnation, session, recovering };
    }
    case tags.settled:
      return { type: 'settled', incarnation: incarnationField(from, 'settled: incarnation') };
    case tags.state:
      return readState(from);
    case tags.recovered:
      return { type: 'recovered' };
    case tags.live: {
      const first = roundField(from, 'live: first');
      const last = roundField(from, 'live: last');
      return { type: 'live', first, last, rounds: roundsField(from, 'live: rounds') };
    }
    case tags.look: {
      const look = ids.lookNumber(from.integer('look: number', 1, integerMax));
      const name = from.text('look: name', nameBytesMax);
      if (name !== '' && !isName(name)) from.refuse('look: name', 'a name', JSON.stringify(name));
      return { type: 'look', look, name: name === '' ? null : name };
    }
    case tags.view: {
      const look = ids.lookNumber(from.integer('view: look', 1, integerMax));
      const flags = from.integer('view: flags', 0, 3);
      const sights = roundInfosField(from, 'view: sights');
      return { type: 'view', look, sights, isLast: flags % 2 === 1, isCut: flags >= 2 };
    }
    case tags.observe: {
      const name = nameField(from, 'observe: name');
      return { type: 'observe', name, isOn: from.integer('observe: on', 0, 1) === 1 };
    }
    case tags.leader: {
      const name = nameField(from, 'leader: name');
      const token = stampField(from, 'leader: token');
      return { type: 'leader', name, token, leader: leadingField(from, 'leader: leader') };
    }
    case tags.probe:
      return readProbe(from, 'probe');
    case tags.chase:
      return readProbe(from, 'chase');
    default:
      return readRecordMessage(from, tag);
  }
}

function readPrepare(from: FieldSource): Message {
  const round = roundField(from, 'prepare: round');
  const resources = resourcesField(from, 'prepare: resources');
  const ticket = stampField(from, 'prepare: ticket');
  const token = stampField(from, 'prepare: token');
  const flags = from.integer('prepare: flags', 0, 13);
  if ((flags & 10) === 10) from.refuse('prepare: flags', 'a try or a steal', 'both');
  // A committed stealing round may be shared, after a downgrade (rule 8.9).
  if ((flags & 9) === 8 && !resources.every(isExclusive)) {
    from.refuse('prepare: resources', 'exclusive ones of a steal', 'shared');
  }
  const bound = count(from, 'prepare: maxHold');
  const hasValue = from.array('prepare: value', 0, 1) === 1;
  return {
    type: 'prepare',
    round,
    resources,
    ticket,
    token,
    committed: flags % 2 === 1,
    patience: (flags & 8) !== 0 ? 'steal' : (flags & 2) !== 0 ? 'try' : 'wait',
    maxHoldMs: bound === 0 ? Number.POSITIVE_INFINITY : bound,
    lingers: (flags & 4) !== 0,
    value: hasValue ? from.text('prepare: value', valueBytesMax) : null,
  };
}

function readVote(from: FieldSource): Message {
  const round = roundField(from, 'vote: round');
  const generation = generationField(from, 'vote: generation');
  const token = stampField(from, 'vote: token');
  const after = roundIdsField(from, 'vote: after');
  const floor = stampField(from, 'vote: floor');
  return { type: 'vote', round, generation, token, after, floor };
}

function readProbe(from: FieldSource, type: 'probe' | 'chase'): Message {
  const round = roundField(from, `${type}: round`);
  const origin = roundIdField(from, `${type}: origin`);
  const ticket = stampField(from, `${type}: ticket`);
  const attempt = count(from, `${type}: attempt`);
  const path = pathField(from, `${type}: path`);
  const passed = from.integer(`${type}: passed`, 0, path.length);
  const probe = { origin, ticket, attempt, path, passed };
  if (type === 'probe') return { type, round, ...probe };
  return { type, round, isShared: from.integer('chase: shared', 0, 1) === 1, ...probe };
}

function readHop(from: FieldSource): Hop {
  from.array('path: claim', 7, 7);
  const peer = peerField(from, 'path: peer');
  const incarnation = incarnationField(from, 'path: incarnation');
  const round = roundField(from, 'path: round');
  const via = roundField(from, 'path: via');
  const voter = peerField(from, 'path: voter');
  const holds = namesField(from, 'path: holds');
  const wants = namesField(from, 'path: wants');
  return { peer, incarnation, round, via, voter, holds, wants };
}

function readRoundInfo(from: FieldSource): RoundInfo {
  from.array('view: sight', 8, 8);
  const peer = peerField(from, 'view: peer');
  const incarnation = incarnationField(from, 'view: incarnation');
  const round = roundField(from, 'view: round');
  const resources = resourcesField(from, 'view: resources');
  const held = count(from, 'view: held');
  const ticket = stampField(from, 'view: ticket');
  const token = stampField(from, 'view: token');
  const isStealing = from.integer('view: steals', 0, 1) === 1;
  const heldForMs = held === 0 ? null : held - 1;
  return { peer, incarnation, round, resources, heldForMs, ticket, token, isStealing };
}

function refuseLength(from: FieldSource, tag: number, length: number): void {
  const name = Object.entries(tags).find(([, each]) => each === tag)?.[0] ?? 'message';
  from.refuse(name, `an array of ${lengths[tag]}`, `an array of ${length}`);
}

function listOf<Item>(readItem: Field<Item>, lengthMax: number): Field<readonly Item[]> {
  return (from, name) => {
    const length = from.array(name, 0, lengthMax);
    if (length === 0) return [];
    // A push to an empty array reserves memory for many items, and most lists have one.
    const items = [readItem(from, name)];
    while (items.length < length && from.fault === undefined) items.push(readItem(from, name));
    return items;
  };
}

function count(from: FieldSource, name: string): number {
  return from.integer(name, 0, integerMax);
}

function incarnationField(from: FieldSource, name: string): ids.Incarnation {
  return ids.incarnation(from.integer(name, 1, integerMax));
}

function roundField(from: FieldSource, name: string): ids.RoundNumber {
  return ids.roundNumber(from.integer(name, 1, integerMax));
}

function generationField(from: FieldSource, name: string): ids.Generation {
  return ids.generation(from.integer(name, 1, integerMax));
}

function stampField(from: FieldSource, name: string): ids.Stamp {
  return ids.stamp(from.integer(name, 0, integerMax));
}

function peerField(from: FieldSource, name: string): ids.PeerId {
  const peer = from.text(name, ids.peerIdLengthMax);
  if (ids.isPeerId(peer)) return peer;
  from.refuse(name, 'a peer id', quoted(peer));
  return noPeer;
}

function roundIdField(from: FieldSource, name: string): ids.RoundId {
  const id = from.text(name, ids.roundIdLengthMax);
  if (ids.isRoundId(id)) return id;
  from.refuse(name, 'round ids', quoted(id));
  return noRound;
}

function nameField(from: FieldSource, name: string): string {
  const text = from.text(name, nameBytesMax);
  if (!isName(text)) from.refuse(name, 'a name', quoted(text));
  return text;
}

function resourcesField(from: FieldSource, name: string): readonly Resource[] {
  const size = from.array(name, 1, namesMax);
  const resources = [resourceField(from, name)];
  if (size <= 1) return resources;
  const seen = size > comparedMax ? new Set(resources.map((each) => each.name)) : undefined;
  for (let left = size - 1; left > 0 && from.fault === undefined; left--) {
    const resource = resourceField(from, name);
    const isRepeat = seen?.has(resource.name) ?? resources.some((r) => r.name === resource.name);
    if (isRepeat) from.refuse(name, 'distinct names', quoted(resource.name));
    seen?.add(resource.name);
    resources.push(resource);
  }
  return resources;
}

function resourceField(from: FieldSource, name: string): Resource {
  const isShared = from.isAtArray;
  if (isShared) from.array(name, 1, 1);
  const text = from.text(name, nameBytesMax);
  if (!isName(text)) from.refuse(name, 'distinct names', quoted(text));
  return { name: text, mode: isShared ? 'shared' : 'exclusive' };
}

function leadingField(from: FieldSource, name: string): Leading | null {
  const length = from.array(name, 0, 2);
  if (length === 0) return null;
  if (length === 1) from.refuse(name, 'an array of 0 or 2', 'an array of 1');
  const peer = from.text(name, ids.peerIdLengthMax);
  const value = from.text(name, valueBytesMax);
  if (ids.isPeerId(peer)) return { peer, value };
  from.refuse(name, 'a peer id and a text', quoted(peer));
  return null;
}

function holderField(from: FieldSource, name: string): Holder {
  from.array(name, 2, 2);
  const peer = from.text(name, ids.peerIdLengthMax);
  const heldForMs = count(from, name);
  if (ids.isPeerId(peer)) return { peer, heldForMs };
  from.refuse(name, 'pairs of a peer id and milliseconds', quoted(peer));
  return { peer: noPeer, heldForMs };
}

/** Quotes only the start, because the sender chooses the length. */
function quoted(text: string): string {
  return JSON.stringify(text.slice(0, 32));
}
