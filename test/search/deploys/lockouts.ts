/** Counts the lockouts in the runs of lasting faults, so that two versions can be compared. */

import type { FaultOutcome } from './lasting-run.ts';

const figures: Readonly<Record<string, (outcome: FaultOutcome) => number>> = {
  lockouts: ({ lockedOut }) => Number(lockedOut.length > 0),
  hosts: ({ lockedOut }) => lockedOut.length,
  outages: ({ isOutage }) => Number(isOutage),
  'split brains': ({ hasSplitBrain }) => Number(hasSplitBrain),
};

function totalsOf(outcomes: readonly FaultOutcome[]): ReadonlyMap<string, number> {
  const totals = Object.entries(figures).map(([name, count]) => {
    return [name, outcomes.reduce((sum, outcome) => sum + count(outcome), 0)] as const;
  });
  return new Map(totals.filter(([, total]) => total > 0));
}

/** Names the figures that are worse in `current`. */
export function worseLockouts(
  current: readonly FaultOutcome[],
  reference: readonly FaultOutcome[],
): string[] {
  const limits = totalsOf(reference);
  const worse = [...totalsOf(current)].filter(([name, total]) => total > (limits.get(name) ?? 0));
  return worse.map(([name]) => name);
}

export function describeLockouts(outcomes: readonly FaultOutcome[]): string {
  return [...totalsOf(outcomes)].map(([name, total]) => `${name} ${total}`).join(', ') || 'none';
}
