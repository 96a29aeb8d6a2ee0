/**
 * Checks a history with fencing tokens in a single pass, by placing its holds in token order, each
 * as early as possible. Tokens fix the order of conflicting grants. Unlike the pass in sweep.ts,
 * this also works for downgrades, and for an end that overlaps its grant, as with clock skew.
 */

import { Highest, type Ranked } from './lock-table.ts';
import type { Move } from './moves.ts';

interface Hold {
  readonly grant: Move;
  readonly token: number;
  readonly moves: readonly Move[];
}

/** The earliest times at which a hold can end, and at which it can stop being exclusive. */
interface Placement {
  readonly endAt: number;
  readonly sharedAt: number;
}

/** Returns the moves that still need a search, as `sweep` does. */
export function sweepFenced(all: readonly Move[]): readonly Move[] {
  const holds = holdsByToken(all);
  if (holds === null) return all;
  const tokens = new Highest<Hold>();
  const ends = new Highest<Hold>();
  for (const hold of holds) {
    const { grant, moves, token } = hold;
    // The grant takes effect after its call, and after the conflicting holds with smaller tokens.
    let start: Ranked<Hold> = { item: hold, rank: grant.call };
    for (const want of grant.wants) {
      const before = tokens.rivalOf(want);
      if (before?.rank === token) return [...before.item.moves, ...moves];
      tokens.add(want, { item: hold, rank: token });
      const rival = ends.rivalOf(want);
      if (rival !== undefined && rival.rank > start.rank) start = rival;
    }
    const placement = place(moves, start.rank);
    if (placement === null) return start.item === hold ? moves : [...start.item.moves, ...moves];
    for (const want of grant.wants) {
      ends.add(want, { item: hold, rank: placement.sharedAt });
      ends.add({ ...want, isExclusive: false }, { item: hold, rank: placement.endAt });
    }
  }
  return [];
}

/** Returns `null` unless each hold has one grant with a token, and at most one end. */
function holdsByToken(all: readonly Move[]): readonly Hold[] | null {
  const holds: Hold[] = [];
  for (const moves of Map.groupBy(all, ({ hold }) => hold).values()) {
    const [grant, another] = moves.filter(({ kind }) => kind === 'grant');
    if (grant === undefined || another !== undefined || grant.token === null) return null;
    if (moves.filter(({ kind }) => kind === 'end').length > 1) return null;
    holds.push({ grant, token: grant.token, moves });
  }
  return holds.sort((one, other) => one.token - other.token);
}

/** Places a hold that begins at `from`. Returns `null` if one of its moves returned too early. */
function place(moves: readonly Move[], from: number): Placement | null {
  let endAt = moves.some(({ kind }) => kind === 'end') ? from : Infinity;
  let sharedAt = Infinity;
  for (const { call, kind } of moves) {
    if (kind !== 'gone') endAt = Math.max(endAt, call);
    if (kind === 'share') sharedAt = Math.min(sharedAt, Math.max(from, call));
  }
  const fits = ({ call, kind, until }: Move): boolean => {
    // A hold is also gone before it begins.
    if (kind === 'gone') return call <= from || endAt <= until;
    return (kind === 'end' ? endAt : from) <= until;
  };
  return moves.every(fits) ? { endAt, sharedAt: Math.min(sharedAt, endAt) } : null;
}
