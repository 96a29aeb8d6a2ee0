/**
 * The messages of the handshake. On the wire, each is `['lockmesh', kind, body, proofs]`.
 *
 * The body is a separately encoded array. Proofs cover exactly its bytes, so encoders need not
 * agree on how to write a value. The envelope and the first fields of a greeting (versions, id)
 * must never change, so that any two versions can name each other in a refusal.
 */

import { types } from 'node:util';
import {
  type Incarnation,
  incarnation,
  isPeerId,
  type PeerId,
  peerId,
} from '../../protocol/model/ids.ts';
import { type Precedence, precedences } from '../../protocol/model/precedence.ts';
import type { VersionRange } from '../../protocol/wire/version.ts';
import { decode, encode } from '../codec/codec.ts';
import type { MeshFingerprint } from '../options/resolve-mesh.ts';
import { isCount } from '../options/shapes.ts';
import { nonceBytes, proofBytes, secretsMax } from './authentication.ts';

/** The sender's identity, and a fresh challenge. */
export interface Greeting {
  readonly versions: VersionRange;
  readonly id: PeerId;
  readonly incarnation: Incarnation;
  /** Unpredictable, never used before. */
  readonly nonce: Uint8Array;
  readonly role?: Role | undefined;
  /** Whether the sender sees neither TLS nor loopback. Absent in version 2, which cannot seal. */
  readonly isExposed?: boolean | undefined;
  /** Only with `discover`: the origin of the sender's mesh, or 0 without a mesh (rule 13.9). */
  readonly founded?: number | undefined;
}

/**
 * A `reporter` is a peer that answers observers. A `seeker` asks for the reports of founding.
 * Earlier versions send no role, and ignore it.
 */
export type Role = (typeof roles)[number];

const roles = ['reporter', 'observer', 'seeker'] as const;

/**
 * Why two peers do not link.
 *
 * - `secret`: the proof does not match any of our secrets.
 * - `version`: no protocol version in common.
 * - `malformed`: not this protocol, or a message that breaks it.
 * - `timeout`: the handshake took too long.
 * - `wrong-peer`: another peer than the one that should be at this address.
 * - `mesh`: the mesh options differ; the detail names the field and both values.
 * - `not-a-member`: neither of the two is a voter, or the mesh takes voters only.
 * - `duplicate`: another process with this id is linked; the detail names both addresses.
 * - `stale-incarnation`: a newer incarnation of the peer is known.
 * - `crossing`: both dialled at once and the other connection stays. Normal, never reported.
 * - `crowded`: more members or unauthenticated clients than allowed.
 */
export type RefusalCode = (typeof refusalCodes)[number];

export const refusalCodes = [
  'secret',
  'version',
  'malformed',
  'timeout',
  'wrong-peer',
  'mesh',
  'not-a-member',
  'duplicate',
  'stale-incarnation',
  'crossing',
  'crowded',
] as const;

/** Why one side refuses the other. */
export interface Objection {
  readonly code: RefusalCode;
  readonly detail: string;
  /** The newest known incarnation, for `stale-incarnation`; `null` otherwise. */
  readonly newest: Incarnation | null;
  /** The mesh options of the listener, for `mesh`. Earlier versions do not send them. */
  readonly options?: ShownOptions;
}

/** The mesh options of a peer, and whether it votes by them. */
export interface ShownOptions {
  readonly mesh: MeshFingerprint;
  /** `null` for a peer that is no voter by these options. */
  readonly precedence: Precedence | null;
}

/** What the dialler sends after it has authenticated the listener. */
export interface ProveBody extends ShownOptions {
  /** Where the dialler dials the voters (address-marks.ts). Earlier versions do not send this. */
  readonly addresses: Uint8Array;
  /** The hash of the first configuration, once the mesh has begun a change (rule 12.2). */
  readonly origin?: number | undefined;
  /** Only with fixed ids: whether the dialler is a voter by its own options (rule 16.10). */
  readonly wantsToVote?: boolean | undefined;
  /** Set if the dialler refuses. The proof authenticates the refusal. */
  readonly objection: Objection | null;
}

const kinds = ['greet', 'answer', 'prove', 'welcome', 'refuse'] as const;

export interface Envelope {
  readonly kind: (typeof kinds)[number];
  readonly body: Uint8Array;
  readonly proofs: readonly Uint8Array[];
}

export const handshakeBytesMax: number = 16 * 1024;

const magic = 'lockmesh';
const detailLengthMax = 512;
const nameLengthMax = 256;
const votersMax = 256;

export function encodeEnvelope(envelope: Envelope): Uint8Array {
  return encode([magic, envelope.kind, envelope.body, envelope.proofs]);
}

/** Returns `undefined` for malformed bytes, as all parsers in this file do. */
export function parseEnvelope(bytes: Uint8Array): Envelope | undefined {
  if (bytes.length > handshakeBytesMax) return undefined;
  const [word, kind, body, proofs] = parseArray(bytes);
  if (word !== magic || !isOneOf(kinds, kind) || !types.isUint8Array(body)) return undefined;
  if (!Array.isArray(proofs) || proofs.length > secretsMax || !proofs.every(isProof)) {
    return undefined;
  }
  return { kind, body, proofs };
}

export function encodeGreeting(greeting: Greeting): Uint8Array {
  const { versions, id, incarnation, nonce, role = null, isExposed = null } = greeting;
  const more = greeting.founded === undefined ? [] : [greeting.founded];
  return encode([versions.min, versions.max, id, incarnation, nonce, role, isExposed, ...more]);
}

export function parseGreeting(body: Uint8Array): Greeting | undefined {
  const [min, max, id, started, nonce, role, isExposed, founded] = parseArray(body);
  if (!isPositive(min) || !isPositive(max) || !isPeerId(id)) return undefined;
  if (!isPositive(started) || !types.isUint8Array(nonce)) return undefined;
  if (nonce.length !== nonceBytes) return undefined;
  return {
    versions: { min, max },
    id,
    incarnation: incarnation(started),
    nonce,
    role: isOneOf(roles, role) ? role : undefined,
    isExposed: typeof isExposed === 'boolean' ? isExposed : undefined,
    ...(typeof founded === 'number' && { founded }),
  };
}

export function encodeProveBody(body: ProveBody): Uint8Array {
  const { mesh, precedence, objection, addresses, origin, wantsToVote } = body;
  const refusal = objection === null ? null : objectionFields(objection);
  const more = [origin ?? null, wantsToVote ?? null];
  return encode([meshFields(mesh), refusal, precedence, addresses, ...more]);
}

export function parseProveBody(body: Uint8Array): ProveBody | undefined {
  const [mesh, refusal, precedence, marks, origin, wantsToVote] = parseArray(body);
  const shown = parseShownOptions([mesh, precedence]);
  if (shown === undefined) return undefined;
  const options = {
    ...shown,
    ...(typeof origin === 'number' && { origin }),
    ...(typeof wantsToVote === 'boolean' && { wantsToVote }),
  };
  const addresses = types.isUint8Array(marks) ? marks : new Uint8Array(0);
  if (refusal === null) return { ...options, addresses, objection: null };
  const objection = parseObjectionFields(refusal);
  return objection === undefined ? undefined : { ...options, addresses, objection };
}

export function encodeObjection(objection: Objection): Uint8Array {
  return encode(objectionFields(objection));
}

export function parseObjection(body: Uint8Array): Objection | undefined {
  return parseObjectionFields(parseArray(body));
}

function objectionFields({ code, detail, newest, options }: Objection): unknown {
  // Cut between characters: half of one would make the message unreadable.
  const fields = [code, [...detail].slice(0, detailLengthMax).join(''), newest];
  return options === undefined
    ? fields
    : [...fields, [meshFields(options.mesh), options.precedence]];
}

function parseObjectionFields(value: unknown): Objection | undefined {
  if (!Array.isArray(value)) return undefined;
  const [code, detail, newest, shown]: readonly unknown[] = value;
  if (!isOneOf(refusalCodes, code) || typeof detail !== 'string') return undefined;
  if (newest !== null && !isPositive(newest)) return undefined;
  const options = Array.isArray(shown) ? parseShownOptions(shown) : undefined;
  return {
    code,
    detail: printable(detail),
    newest: newest === null ? null : incarnation(newest),
    ...(options !== undefined && { options }),
  };
}

function parseShownOptions([shown, word]: readonly unknown[]): ShownOptions | undefined {
  const mesh = parseMesh(shown);
  if (mesh === undefined) return undefined;
  // If the peer does not say whether it votes, assume that it does.
  return { mesh, precedence: word === null || isOneOf(precedences, word) ? word : 'voting' };
}

function meshFields(mesh: MeshFingerprint): unknown {
  const { name, voters, quorum, leaseMs, maxClockDrift, members, replicas, allowSteal } = mesh;
  return [name, voters, quorum, leaseMs, maxClockDrift, members, replicas, allowSteal];
}

/** Makes received text safe for a log. */
function printable(text: string): string {
  return text.slice(0, 2 * detailLengthMax).replaceAll(/\p{Cc}/gu, ' ');
}

function parseMesh(value: unknown): MeshFingerprint | undefined {
  if (!Array.isArray(value)) return undefined;
  const [name, voters, quorum, ...others]: readonly unknown[] = value;
  const [leaseMs, maxClockDrift, members, replicas, allowSteal] = others;
  if (typeof name !== 'string' || name.length > nameLengthMax) return undefined;
  if (!Array.isArray(voters) || voters.length > votersMax || !voters.every(isPeerId)) {
    return undefined;
  }
  if (!isPositive(quorum) || !isPositive(replicas)) return undefined;
  if (typeof leaseMs !== 'number' || typeof maxClockDrift !== 'number') return undefined;
  if (typeof members !== 'boolean' || typeof allowSteal !== 'boolean') return undefined;
  const ids: readonly string[] = voters;
  const all = ids.map(peerId);
  return { name, voters: all, quorum, leaseMs, maxClockDrift, members, replicas, allowSteal };
}

/** Returns no fields if `body` is not an array. */
function parseArray(body: Uint8Array): readonly unknown[] {
  const decoded = decode(body);
  return decoded.ok && Array.isArray(decoded.value) ? decoded.value : [];
}

function isOneOf<T>(values: readonly T[], value: unknown): value is T {
  return values.some((known) => known === value);
}

function isProof(value: unknown): value is Uint8Array {
  return types.isUint8Array(value) && value.length === proofBytes;
}

function isPositive(value: unknown): value is number {
  return isCount(value) && value >= 1;
}
