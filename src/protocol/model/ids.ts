/** Branded types for IDs and times. This is the only core file that may use type assertions. */

declare const brand: unique symbol;

/** A subtype of `Base` whose values only this file can create. */
export type Branded<Base, Name extends string> = Base & { readonly [brand]: Name };

/** A peer's ID: 1 to 64 characters from `A-Z a-z 0-9 _ . -`. */
export type PeerId = Branded<string, 'PeerId'>;

/** A safe integer that identifies one start of a peer, and is greater at each start. */
export type Incarnation = Branded<number, 'Incarnation'>;

/** A round's number within one incarnation of a peer. Numbers start at 1 and are never reused. */
export type RoundNumber = Branded<number, 'RoundNumber'>;

/** A round's mesh-wide ID: `peer/incarnation/number`, with both numbers in base 36. */
export type RoundId = Branded<string, 'RoundId'>;

/**
 * A claim's ID, chosen by the driver and unique within an incarnation. A failed claim may be
 * resubmitted. Claims that are waiting for the quorum to return start in ID order (rule 13.15).
 */
export type ClaimId = Branded<number, 'ClaimId'>;

/** A query's number, chosen by the driver and unique within an incarnation. */
export type LookNumber = Branded<number, 'LookNumber'>;

/** A session's number within one incarnation of a voter. 0 means no session. */
export type SessionNumber = Branded<number, 'SessionNumber'>;

/** A vote's number within one incarnation of a voter. Numbers are never reused. */
export type Generation = Branded<number, 'Generation'>;

/** A hybrid logical clock value, such as a ticket or fencing token. See clock.ts for its layout. */
export type Stamp = Branded<number, 'Stamp'>;

/** A time on this peer's monotonic clock, in whole milliseconds. */
export type TimeMs = Branded<number, 'TimeMs'>;

/** A time on a coordinator's lease clock, in whole milliseconds (see lease-clock.ts). */
export type LeaseTimeMs = Branded<number, 'LeaseTimeMs'>;

/** A time on this peer's wall clock, in whole milliseconds since 1970. */
export type WallMs = Branded<number, 'WallMs'>;

export const peerIdLengthMax = 64;

/** Maximum length of each base-36 number in a round ID. */
const base36LengthMax = 11;

export const roundIdLengthMax: number = peerIdLengthMax + 2 * (1 + base36LengthMax);

/** Bit flags for where a character is allowed: in a peer ID, or in a base-36 number. */
const inPeerId = 1;
const inBase36 = 2;

/** The flags for each character code. A lookup table is faster than a regular expression. */
const characters: Uint8Array = new Uint8Array(128);
for (const [text, uses] of [
  ['ABCDEFGHIJKLMNOPQRSTUVWXYZ_.-', inPeerId],
  ['abcdefghijklmnopqrstuvwxyz0123456789', inPeerId + inBase36],
] as const) {
  for (const character of text) characters[character.charCodeAt(0)] = uses;
}

export function isPeerId(text: unknown): text is PeerId {
  if (typeof text !== 'string') return false;
  return (
    text.length <= peerIdLengthMax && countAllowed(inPeerId, text, 0) === text.length && text !== ''
  );
}

export function isRoundId(text: unknown): text is RoundId {
  if (typeof text !== 'string' || text.length > roundIdLengthMax) return false;
  const first = countAllowed(inPeerId, text, 0);
  const second = first + 1 + countAllowed(inBase36, text, first + 1);
  const third = second + 1 + countAllowed(inBase36, text, second + 1);
  return (
    isBetween(1, first, peerIdLengthMax) &&
    isBetween(1, second - first - 1, base36LengthMax) &&
    isBetween(1, third - second - 1, base36LengthMax) &&
    text.charCodeAt(first) === slash &&
    text.charCodeAt(second) === slash &&
    third === text.length
  );
}

const slash = 47;

/** Counts the consecutive characters that have the flag `use`, starting at index `from`. */
function countAllowed(use: number, text: string, from: number): number {
  let at = from;
  while (at < text.length && ((characters[text.charCodeAt(at)] ?? 0) & use) !== 0) at++;
  return at - from;
}

function isBetween(least: number, value: number, most: number): boolean {
  return least <= value && value <= most;
}

/** Brands `text` as a peer ID. The caller must have validated it. */
export function peerId(text: string): PeerId {
  return text as PeerId;
}

export function incarnation(value: number): Incarnation {
  return value as Incarnation;
}

export function roundNumber(value: number): RoundNumber {
  return value as RoundNumber;
}

export function claimId(value: number): ClaimId {
  return value as ClaimId;
}

export function lookNumber(value: number): LookNumber {
  return value as LookNumber;
}

export function sessionNumber(value: number): SessionNumber {
  return value as SessionNumber;
}

export function generation(value: number): Generation {
  return value as Generation;
}

export function stamp(value: number): Stamp {
  return value as Stamp;
}

export function timeMs(value: number): TimeMs {
  return value as TimeMs;
}

export function leaseTimeMs(value: number): LeaseTimeMs {
  return value as LeaseTimeMs;
}

export function wallMs(value: number): WallMs {
  return value as WallMs;
}

/** Returns the time `ms` milliseconds after `moment`, on the same clock. */
export function later<Moment extends TimeMs | LeaseTimeMs>(moment: Moment, ms: number): Moment {
  return (moment + ms) as Moment;
}

export function roundId(peer: PeerId, of: Incarnation, number: RoundNumber): RoundId {
  return `${peer}/${toBase36(of)}/${number.toString(36)}` as RoundId;
}

/** Caches incarnations in base 36, because that conversion is the slowest part of `roundId`. */
const base36Cache = new Map<Incarnation, string>();
const base36CacheMax = 64;

function toBase36(of: Incarnation): string {
  const known = base36Cache.get(of);
  if (known !== undefined) return known;
  if (base36Cache.size === base36CacheMax) base36Cache.clear();
  const base36 = of.toString(36);
  base36Cache.set(of, base36);
  return base36;
}

export function partsOf(id: RoundId): {
  readonly peer: PeerId;
  readonly incarnation: Incarnation;
  readonly number: RoundNumber;
} {
  const [peer = '', start = '', number = ''] = id.split('/');
  return {
    peer: peer as PeerId,
    incarnation: Number.parseInt(start, 36) as Incarnation,
    number: Number.parseInt(number, 36) as RoundNumber,
  };
}

/** Returns the ID of the round's coordinator. */
export function ownerOf(id: RoundId): PeerId {
  return id.slice(0, id.indexOf('/')) as PeerId;
}
