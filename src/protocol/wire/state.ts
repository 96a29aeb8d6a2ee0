/**
 * Encodes and decodes the STATE message, in which a peer reports its configuration (rule 12.2). The
 * decoder rejects any configuration that the core could not use.
 */

import { type Configuration, votersMax } from '../model/configuration.ts';
import { isPeerId, type PeerId, peerIdLengthMax, sessionNumber } from '../model/ids.ts';
import type { State } from '../model/message.ts';
import { type FieldSink, type FieldSource, integerMax } from './fields.ts';

export const addressBytesMax = 2_048;

/** Valid ranges of the `lease` and `maxClockDrift` options. */
const leaseMsMin = 100;
const leaseMsMax = 3_600_000;
const driftMax = 0.2;

/** Writes the fields that follow the message's type tag. */
export function writeState(message: State, to: FieldSink): void {
  const { configuration, target, isBound, hasAccepted, hasAcknowledged } = message;
  to.integer(message.origin);
  to.integer(message.epoch);
  to.integer(message.ballot);
  to.integer(message.promised);
  to.integer(message.session);
  to.integer((isBound ? 1 : 0) + (hasAccepted ? 2 : 0) + (hasAcknowledged ? 4 : 0));
  to.array(target === null ? 1 : 2);
  writeConfiguration(configuration, to);
  if (target !== null) writeConfiguration(target, to);
  writeFixed(message, to);
}

/** Writes the fields that only peers with fixed voters send. Other peers write an empty array. */
function writeFixed({ fixed, foundedAt = 0, decidedAt = 0 }: State, to: FieldSink): void {
  to.array(fixed === undefined ? 0 : 4);
  if (fixed === undefined) return;
  const flags = [fixed.isRecovering, fixed.isStranded, fixed.isSaved, fixed.isDrained];
  to.integer(foundedAt);
  to.integer(decidedAt);
  to.integer(flags.reduce((sum, isSet, bit) => sum + (isSet ? 1 << bit : 0), 0));
  writeConfiguration(fixed.wish, to);
}

function writeConfiguration(configuration: Configuration, to: FieldSink): void {
  const { addresses, allowSteal, members, voters } = configuration;
  to.array(7);
  for (const texts of [voters, addresses]) {
    to.array(texts.length);
    for (const text of texts) to.text(text);
  }
  to.integer(configuration.replicas);
  to.integer(configuration.quorum);
  to.integer(configuration.leaseMs);
  // Written as a string, because frames support only integer numbers.
  to.text(String(configuration.maxClockDrift));
  to.integer((members ? 1 : 0) + (allowSteal ? 2 : 0));
}

export function readState(from: FieldSource): State {
  const origin = from.integer('state: origin', 0, 0xffff_ffff);
  const epoch = from.integer('state: epoch', 0, integerMax - 1);
  const ballot = from.integer('state: ballot', 0, integerMax - 2 * votersMax);
  const promised = from.integer('state: promised', 0, integerMax - 2 * votersMax);
  const session = sessionNumber(from.integer('state: session', 0, integerMax));
  const flags = from.integer('state: flags', 0, 7);
  const hasTarget = from.array('state: configurations', 1, ballot === 0 ? 1 : 2) === 2;
  const configuration = readConfiguration(from);
  const target = hasTarget ? readConfiguration(from) : null;
  const { size } = new Set([...configuration.voters, ...(target?.voters ?? [])]);
  if (size > votersMax) from.refuse('state: voters', `at most ${votersMax}`, String(size));
  const progressFlags = {
    isBound: (flags & 1) !== 0,
    hasAccepted: (flags & 2) !== 0,
    hasAcknowledged: (flags & 4) !== 0,
  };
  const state = { origin, epoch, configuration, ballot, target };
  return { type: 'state', ...state, promised, ...progressFlags, session, ...readFixed(from) };
}

function readFixed(from: FieldSource): Pick<State, 'fixed' | 'foundedAt' | 'decidedAt'> {
  const length = from.array('state: fixed ids', 0, 4);
  if (length === 0) return {};
  if (length < 4) from.refuse('state: fixed ids', '0 or 4 values', String(length));
  const foundedAt = from.integer('state: founded', 0, integerMax - 2 * votersMax);
  const decidedAt = from.integer('state: decided', 0, integerMax - 2 * votersMax);
  const flags = from.integer('state: flags of fixed ids', 0, 15);
  const fixed = {
    isRecovering: (flags & 1) !== 0,
    isStranded: (flags & 2) !== 0,
    isSaved: (flags & 4) !== 0,
    isDrained: (flags & 8) !== 0,
    wish: readConfiguration(from),
  };
  return { foundedAt, decidedAt, fixed };
}

function readConfiguration(from: FieldSource): Configuration {
  from.array('state: configuration', 7, 7);
  const voters: PeerId[] = [];
  for (let left = from.array('state: voters', 1, votersMax); left > 0; left--) {
    const voter = from.text('state: voters', peerIdLengthMax);
    if (isPeerId(voter) && voter > (voters.at(-1) ?? '')) voters.push(voter);
    else from.refuse('state: voters', 'sorted peer ids', JSON.stringify(voter));
  }
  const length = from.array('state: addresses', 0, voters.length);
  if (length > 0 && length < voters.length) {
    from.refuse('state: addresses', 'one for each voter', String(length));
  }
  const addresses = Array.from({ length }, () => from.text('state: addresses', addressBytesMax));
  const replicas = from.integer('state: replicas', 1, voters.length);
  const quorum = from.integer('state: quorum', Math.floor(replicas / 2) + 1, replicas);
  const leaseMs = from.integer('state: lease', leaseMsMin, leaseMsMax);
  const drift = from.text('state: drift', 32);
  const maxClockDrift = Number(drift);
  if (String(maxClockDrift) !== drift || !(maxClockDrift >= 0 && maxClockDrift <= driftMax)) {
    from.refuse('state: drift', `a number from 0 to ${driftMax}`, JSON.stringify(drift));
  }
  const flags = from.integer('state: options', 0, 3);
  const switches = { allowSteal: flags >= 2, members: flags % 2 === 1 };
  return { ...switches, leaseMs, maxClockDrift, quorum, replicas, voters, addresses };
}
