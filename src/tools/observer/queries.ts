/**
 * Defines the queries that a peer serves to observers and other peers. Builds them from API
 * arguments, and validates those received as JSON.
 */

import {
  anyOf,
  isAmount,
  isFlag,
  isText,
  listOf,
  objectOf,
  oneOf,
  orAbsent,
  orNull,
  type Shape,
  within,
} from '../../peer/codec/shapes.ts';
import { lockName, nameOf, optionsOf, throwInvalid } from '../../peer/options/checks.ts';
import { nameBytesMax } from '../../protocol/model/resources.ts';

export interface Selection {
  readonly name: string | null;
  readonly search: string;
  readonly limit: number;
  readonly semaphores?: boolean | undefined;
}

/** A semaphore, with the highest permit count that any peer has configured. */
export interface KnownSemaphore {
  readonly name: string;
  readonly permits: number;
}

/**
 * Semaphores, and the peers that have already reported their own claims on them. A voter omits
 * those claims from its queues.
 */
export interface DescribedClaims {
  readonly semaphores: readonly KnownSemaphore[];
  readonly peers: readonly string[];
}

/** A mesh-wide query. The receiver queries other peers, and waits `waitMs` for each response. */
export type MeshQuery =
  | { readonly type: 'mesh'; readonly probe: boolean; readonly waitMs: number }
  | { readonly type: 'locks' | 'jobs'; readonly selection: Selection; readonly waitMs: number };

export type Query =
  | MeshQuery
  | { readonly type: 'steal'; readonly name: string; readonly waitMs: number }
  | { readonly type: 'own' | 'clock' | 'steal-time' | 'schedules-digest' | 'job-names' }
  | { readonly type: 'probes'; readonly waitMs: number }
  | {
      readonly type: 'runs' | 'schedules' | 'semaphores' | 'workers';
      readonly selection: Selection;
    }
  | {
      readonly type: 'queues';
      readonly selection: Selection;
      readonly described?: DescribedClaims | undefined;
    }
  | { readonly type: 'permits'; readonly semaphores: readonly KnownSemaphore[] }
  | { readonly type: 'claims' | 'named-runs'; readonly names: readonly string[] }
  | {
      readonly type: 'locked';
      readonly names: readonly string[];
      /** The `token` argument of `hasLock` for each name. */
      readonly tokens?: readonly (number | null)[] | undefined;
    };

export const defaultTimeoutMs = 5_000;

/** Maximum number of names in one list. */
export const limitMax = 10_000;
const waitMsMax = 10_000;

const isLimit = (value: unknown): value is number => {
  return Number.isInteger(value) && within(1, limitMax)(value);
};
const isShort = (value: unknown): value is string => isText(value) && value.length <= nameBytesMax;
const isWait = within(0, waitMsMax);
const isSelection = objectOf<Selection>({
  name: orNull(isShort),
  search: isShort,
  limit: isLimit,
  semaphores: orAbsent(isFlag),
});

export const isSemaphores: Shape<readonly KnownSemaphore[]> = listOf(
  objectOf({ name: isShort, permits: isAmount }),
);
const isDescribed = objectOf<DescribedClaims>({ semaphores: isSemaphores, peers: listOf(isShort) });

export const isQuery: Shape<Query> = anyOf<Query>(
  objectOf({ type: oneOf('mesh'), probe: isFlag, waitMs: isWait }),
  objectOf({ type: oneOf('locks', 'jobs'), selection: isSelection, waitMs: isWait }),
  objectOf({ type: oneOf('steal'), name: isShort, waitMs: isWait }),
  objectOf({ type: oneOf('own', 'clock', 'steal-time', 'schedules-digest', 'job-names') }),
  objectOf({ type: oneOf('probes'), waitMs: isWait }),
  objectOf({ type: oneOf('runs', 'schedules', 'semaphores', 'workers'), selection: isSelection }),
  objectOf({ type: oneOf('queues'), selection: isSelection, described: orAbsent(isDescribed) }),
  objectOf({ type: oneOf('permits'), semaphores: isSemaphores }),
  objectOf({ type: oneOf('claims', 'named-runs'), names: listOf(isShort) }),
  objectOf({
    type: oneOf('locked'),
    names: listOf(isShort),
    tokens: orAbsent(listOf(orNull(isAmount))),
  }),
);

/**
 * Returns how long the queried peer may wait for each other peer. A report takes several sequential
 * exchanges, and an unresponsive peer must not make the caller time out.
 */
export function peerWaitMsFor(timeoutMs: number): number {
  return Math.min(waitMsMax, timeoutMs / 4);
}

/** @throws `TypeError` if an option is invalid */
export function meshQueryOf(options: unknown, timeoutMs: number): MeshQuery {
  const { probe = false } = optionsOf(options, 'report', ['probe']);
  if (!isFlag(probe))
    return throwInvalid('report', 'the "probe" option must be true or false', probe);
  return { type: 'mesh', probe, waitMs: peerWaitMsFor(timeoutMs) };
}

/** @throws `TypeError` if an option is invalid */
export function listQueryOf(
  type: 'locks' | 'jobs',
  options: unknown,
  timeoutMs: number,
): MeshQuery {
  const operation = `list ${type}`;
  const known = ['limit', 'name', 'search', ...(type === 'locks' ? ['semaphores'] : [])];
  const {
    name,
    search = '',
    limit = 100,
    semaphores = false,
  } = optionsOf(options, operation, known);
  if (!isFlag(semaphores))
    return throwInvalid(operation, 'the "semaphores" option must be true or false', semaphores);
  if (!isShort(search)) {
    return throwInvalid(
      operation,
      `the "search" option must be a string of at most ${nameBytesMax} characters`,
      search,
    );
  }
  if (!isLimit(limit))
    return throwInvalid(operation, 'the "limit" option must be an integer from 1 to 10,000', limit);
  const only = name === undefined ? null : nameOf(name, { ...lockName, operation });
  const selection = { name: only, search, limit, ...(semaphores && { semaphores }) };
  return { type, selection, waitMs: peerWaitMsFor(timeoutMs) };
}
