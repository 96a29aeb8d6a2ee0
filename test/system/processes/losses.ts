/** Checks whether a quorum was healthy when a lock's lease expired. Times come from `now()`. */

/** `to` is `Infinity` while the span lasts. */
export interface Span {
  readonly from: number;
  to: number;
}

export interface Fault extends Span {
  readonly what: string;
  /** Processes such as `a`, and directions of links such as `a>b`. */
  readonly hits: readonly string[];
}

export interface Loss {
  readonly holder: string;
  readonly names: readonly string[];
  readonly heldMs: number;
  readonly at: number;
}

/** What happened in a mesh with one peer in each process and majority quorums. */
export interface Timeline {
  readonly faults: Fault[];
  /** An event loop did not turn. The process `parent` has the proxies, so it delays all links. */
  readonly stalls: (Span & { readonly process: string })[];
  /** A peer did not see a voter vote: the link was down, or the voter was in recovery. */
  readonly absences: (Span & { readonly peer: string; readonly voter: string })[];
  readonly losses: Loss[];
}

interface Facts extends Timeline {
  readonly voters: readonly string[];
  readonly lease: number;
}

/** The votes of a lost lock were renewed less than a lease ago. Other voters need time to vote. */
const windowLeases = 1.25;

/**
 * An echo that takes two thirds of a lease can come too late (rules 6.2, 6.4). The rest is left for
 * stalls that are too short to be reported.
 */
const delayLeasesMax = 0.5;

/** @returns what explains the loss; `nothing` if a quorum was healthy */
export function excuseOf(loss: Loss, facts: Facts): 'faults' | 'stalls' | 'nothing' {
  const { holder } = loss;
  const { faults, lease, stalls, voters } = facts;
  const paths = voters.map((voter) => ({ voter, window: windowOf(loss, voter, facts) }));
  const unhit = paths.filter(({ voter, window }) => {
    const parts = [holder, voter, `${holder}>${voter}`, `${voter}>${holder}`];
    return !during(window, faults).some(({ hits }) => hits.some((part) => parts.includes(part)));
  });
  const prompt = unhit.filter(({ voter, window }) => {
    // A stamp and its echo wait for each of these processes twice.
    const delays = [...new Set([holder, 'parent', voter])].flatMap((name) => {
      const own = during(window, stalls).filter(({ process }) => process === name);
      const lengths = own.map(({ from, to }) => to - from);
      return lengths.sort((one, other) => other - one).slice(0, 2);
    });
    return delays.reduce((sum, ms) => sum + ms, 0) < delayLeasesMax * lease;
  });
  if (prompt.length > voters.length / 2) return 'nothing';
  return unhit.length > voters.length / 2 ? 'stalls' : 'faults';
}

/**
 * The time in which the holder and one voter must be free of faults. An absence adds the time
 * before it: so it is an excuse only if a fault or a stall caused it.
 */
function windowOf({ at, holder }: Loss, voter: string, { absences, lease }: Facts): Span {
  const window = { from: at - windowLeases * lease, to: at };
  const own = during(window, absences).filter(
    (each) => each.peer === holder && each.voter === voter,
  );
  return { from: Math.min(at, ...own.map(({ from }) => from)) - windowLeases * lease, to: at };
}

export function describeLoss(
  { at, heldMs, holder, names }: Loss,
  { faults, lease }: Facts,
): string {
  const recent = during({ from: at - 2 * lease, to: at }, faults).map(({ what, from }) => {
    return `${what}, from ${(at - from).toFixed()} ms before`;
  });
  const loss = `${holder} lost "${names.join('", "')}" after ${heldMs} ms`;
  return `${loss}. Faults: ${recent.join('; ') || 'none'}`;
}

/** The faults that a lock outlasted, for at least a lease from their start. */
export function heldThrough(holds: readonly Span[], { faults, lease }: Facts): Fault[] {
  return faults.filter(({ from, to }) => {
    return holds.some((hold) => hold.from <= from && hold.to >= Math.max(to, from + lease));
  });
}

function during<Each extends Span>(window: Span, spans: readonly Each[]): Each[] {
  return spans.filter(({ from, to }) => from <= window.to && to >= window.from);
}

/** The longest time between two grants that overlaps the span. */
export function longestGap(grants: readonly number[], { from, to }: Span): number {
  return grants.reduce((longest, at, index) => {
    const before = grants[index - 1] ?? at;
    return at > from && before < to ? Math.max(longest, at - before) : longest;
  }, 0);
}
