/**
 * Converts the operations of a history into moves, which the checker tries to put in a legal order.
 * A move is an operation's effect on the lock table. A hold is one held lock, from its grant until
 * it is released or lost. Names and holds are replaced by numbers.
 */

import { HistoryError } from './history-error.ts';
import type { LockRules } from './lock-rules.ts';
import { nestedReadersIn } from './nested-readers.ts';
import {
  type HistoryOperation,
  holdOf,
  isGranted,
  isShared,
  namesOf,
  returnOf,
} from './operation.ts';

/**
 * The effect of a move, and the condition under which it is legal.
 *
 * - `grant`: begins the hold. Its names must have enough free capacity.
 * - `end`: ends the hold, which must exist.
 * - `share`: downgrades the hold, which must exist.
 * - `held`, `gone`: no effect. The hold must exist (`held`) or must not exist (`gone`).
 * - `refuse`: denies a request. One of its names must have too little free capacity.
 */
export type MoveKind = 'grant' | 'end' | 'share' | 'held' | 'gone' | 'refuse';

/** One name of a move, and how much of that name's capacity the move needs. */
export interface Want {
  readonly name: number;
  readonly weight: number;
  readonly isExclusive: boolean;
}

export interface Move {
  /** The index of the operation in the history. */
  readonly index: number;
  readonly kind: MoveKind;
  hold: number;
  wants: readonly Want[];
  readonly call: number;
  /** The time at which the operation returned, or `Infinity` if its result is unknown. */
  readonly until: number;
  /** `null` if the move has no token, or the model ignores tokens. */
  readonly token: number | null;
  /** Whether this held grant has been downgraded. */
  readonly isShared?: true;
}

/** Whether every order must include the move. A move with an unknown result may be omitted. */
export function isCertain(move: Move): boolean {
  return move.until !== Infinity;
}

/**
 * Returns the moves of a history, in partitions that have no name in common. Each partition can be
 * checked separately, because linearizability is local (Herlihy and Wing, 1990).
 *
 * @throws {HistoryError} if the model does not support an operation
 */
export function partitionsOf(history: readonly HistoryOperation[], rules: LockRules): Move[][] {
  const moves = withoutUnusedGrants(movesOf(history, rules), rules);
  const holdCount = splitHolds(moves, rules);
  copyGrantModes(moves);
  // Union-find over the holds: each hold is merged with the first hold on each of its names.
  const parents = Array.from({ length: holdCount }, (_, hold) => hold);
  const rootOf = (hold: number): number => {
    let root = hold;
    for (let up = parents[root] ?? root; up !== root; up = parents[root] ?? root) {
      parents[root] = parents[up] ?? up;
      root = up;
    }
    return root;
  };
  const firstHolds: number[] = [];
  for (const { hold, wants } of moves) {
    for (const { name } of wants) {
      firstHolds[name] ??= hold;
      parents[rootOf(hold)] = rootOf(firstHolds[name]);
    }
  }
  return [...Map.groupBy(moves, ({ hold }) => rootOf(hold)).values()];
}

function movesOf(history: readonly HistoryOperation[], rules: LockRules): readonly Move[] {
  const names = new Map<string, number>();
  const holds = new Map<string, number>();
  const plainWants = new Map<string, readonly Want[]>();
  const nested = rules.isFenced ? nestedReadersIn(history) : null;
  const moves: Move[] = [];
  for (const [index, recorded] of history.entries()) {
    const operation = rules.name.startsWith('semaphore') ? withoutSlot(recorded, rules) : recorded;
    const kind = kindOf(operation, rules);
    if (kind === null) continue;
    const unsupported = unsupportedReasonOf(operation, rules);
    if (unsupported !== null) {
      const what = `operation ${index + 1} ${unsupported}`;
      throw new HistoryError(`Cannot check history against the ${rules.name} model: ${what}`);
    }
    const weigh = (): readonly Want[] =>
      namesOf(operation).map(({ name, mode }) => {
        const isExclusive = mode !== 'shared';
        const weight = rules.shares && isExclusive ? rules.capacity : (operation.permits ?? 1);
        return { name: names.getOrInsert(name, names.size), weight, isExclusive };
      });
    const plain = plainNameOf(operation);
    const wants = plain === null ? weigh() : plainWants.getOrInsertComputed(plain, weigh);
    // If the model has no exclusion, each grant is independent.
    const hold = rules.excludes ? holds.getOrInsert(holdOf(operation), holds.size) : moves.length;
    let token = nested === null ? null : (operation.token ?? null);
    // A nested reader comes just after the downgraded lock whose token it shares.
    if (token !== null && nested?.has(operation)) token += 0.5;
    const { call } = operation;
    moves.push({ index, kind, hold, wants, call, until: returnOf(operation), token });
  }
  return moves;
}

/**
 * Renames a permit that `recordPeer` recorded as `NAME#SLOT`, so that all slots count toward one
 * limit. The `#` stays, because a lock can have the same name as a semaphore.
 *
 * 0.8.0 did not mark its permits, so they look like a recorded lock such as `order#42`. Only the
 * slots below the limit count then, because that many locks can never exceed it.
 */
function withoutSlot(operation: HistoryOperation, { capacity }: LockRules): HistoryOperation {
  const { hold = '', names } = operation;
  const [name] = names;
  if (names.length > 1 || typeof name !== 'string') return operation;
  const slot = Number(/#(\d+)$/.exec(name)?.[1]);
  const isPermit = /\.\d+\.permit$/.test(hold) || (/\.\d+$/.test(hold) && slot < capacity);
  return isPermit ? { ...operation, names: [name.replace(/#\d+$/, '#')] } : operation;
}

/**
 * Returns the name if the operation locks a single name exclusively, and `null` otherwise. All such
 * operations on a name share one `wants` array.
 */
function plainNameOf({ names, mode, permits }: HistoryOperation): string | null {
  const isPlain = names.length === 1 && mode !== 'shared' && permits === undefined;
  return isPlain && typeof names[0] === 'string' ? names[0] : null;
}

function kindOf({ op, result }: HistoryOperation, rules: LockRules): MoveKind | null {
  if (op === 'acquire' || op === 'try') {
    if (result === 'ok') return 'grant';
    if (result === 'unknown') return rules.excludes ? 'grant' : null;
    return rules.isStrict && rules.excludes && result !== 'failed' ? 'refuse' : null;
  }
  if (!rules.excludes) return null;
  if (op === 'look') return result === 'held' ? 'held' : 'gone';
  if (result === 'gone') return 'gone';
  return op === 'downgrade' ? 'share' : 'end';
}

function unsupportedReasonOf(operation: HistoryOperation, rules: LockRules): string | null {
  const { permits = 1, token } = operation;
  if (permits > 1 && !rules.name.startsWith('semaphore')) {
    return `takes ${permits} permits, which requires the semaphore:N model`;
  }
  if (permits > rules.capacity)
    return `takes ${permits} permits, which is more than the semaphore has`;
  if (!rules.shares && isShared(operation))
    return 'uses a shared lock, which this model does not support';
  const lacksToken = rules.isFenced && isGranted(operation) && token === undefined;
  return lacksToken ? 'has no fencing token, which this model requires for every grant' : null;
}

/**
 * Drops each grant with an unknown result if its hold has no other kind of move. Such a grant
 * matters only in strict mode, where it can be the reason for a denied request.
 */
function withoutUnusedGrants(moves: readonly Move[], { isStrict }: LockRules): readonly Move[] {
  if (isStrict || moves.every(isCertain)) return moves;
  const known = new Set<number>();
  for (const move of moves) if (move.kind !== 'grant' || isCertain(move)) known.add(move.hold);
  return moves.filter((move) => known.has(move.hold));
}

/**
 * Renumbers the holds, and returns their count. Clients can reuse a hold id, so a grant begins a
 * new hold if the previous hold with that id is over: it has exactly one grant and one end, and all
 * its moves returned before the new grant was called.
 *
 * An end that returns at the very moment of that call also counts as earlier, with two exceptions:
 * in strict mode, where a denied request could need both holds as its reason, and if a `look` or
 * downgrade at that moment could belong to either hold.
 */
function splitHolds(moves: readonly Move[], { isStrict }: LockRules): number {
  let count = 0;
  for (const own of Map.groupBy(moves, ({ hold }) => hold).values()) {
    own.sort((one, other) => one.call - other.call);
    const uses = own.filter(({ kind }) => kind === 'held' || kind === 'share');
    const usedAt = new Set(uses.map(({ call }) => call));
    let grants = 0;
    let ends = 0;
    let until = -Infinity;
    let endUntil = -Infinity;
    for (const move of own) {
      const hasEnded = usedAt.has(move.call) ? endUntil < move.call : endUntil <= move.call;
      const isPast = until < move.call && hasEnded;
      if (move.kind === 'grant' && grants === 1 && ends === 1 && isPast) {
        count += 1;
        grants = 0;
        ends = 0;
      }
      if (move.kind === 'grant') grants += 1;
      if (move.kind === 'end') ends += 1;
      if (move.kind === 'end' && !isStrict) endUntil = Math.max(endUntil, move.until);
      else until = Math.max(until, move.until);
      move.hold = count;
    }
    count += 1;
  }
  return count;
}

/**
 * Copies the names and modes of each grant to the other moves of its hold, because a release frees
 * what was granted, whichever mode the release specifies. If a hold has several grants, its other
 * moves count as exclusive instead.
 */
function copyGrantModes(moves: readonly Move[]): void {
  const grants = new Map<number, Move | null>();
  for (const move of moves) {
    if (move.kind === 'grant') grants.set(move.hold, grants.has(move.hold) ? null : move);
  }
  for (const move of moves) {
    if (move.kind === 'grant' || move.kind === 'refuse') continue;
    const grant = grants.get(move.hold) ?? null;
    move.wants =
      grant === null ? move.wants.map((want) => ({ ...want, isExclusive: true })) : grant.wants;
  }
}
