/** Derives coordinator and voter options that are safe in both configurations (rule 12.8). */

import { isFirstState, type MeshState } from '../model/configuration.ts';
import type { CoreOptions } from '../model/options.ts';

/** Returns the options for the coordinator and its links, which use the shorter lease. */
export function coordinatorOptions(own: CoreOptions, state: MeshState): CoreOptions {
  const { configuration } = state;
  const target = state.target ?? configuration;
  return {
    ...own,
    allowSteal: configuration.allowSteal && target.allowSteal,
    leaseMs: Math.min(configuration.leaseMs, target.leaseMs),
    maxClockDrift: Math.max(configuration.maxClockDrift, target.maxClockDrift),
    members: configuration.members || target.members,
  };
}

/** Checks whether both configurations allow this peer to count votes (rule 16.10). */
export function admits(state: MeshState, { id, fixedIds }: CoreOptions): boolean {
  const sides = [state.configuration, state.target ?? state.configuration];
  return !fixedIds || sides.every(({ members, voters }) => members || voters.includes(id));
}

/**
 * Returns the options for the voter, which uses the longer lease so that it never drops a vote that
 * a coordinator still counts.
 */
export function voterOptions(own: CoreOptions, state: MeshState): CoreOptions {
  const { configuration, target } = state;
  return {
    ...coordinatorOptions(own, state),
    // All voters must give a stealing round the same priority, even if they are in different states
    // (rule 12.4).
    allowSteal: configuration.allowSteal || !isFirstState(state),
    leaseMs: Math.max(configuration.leaseMs, target?.leaseMs ?? 0),
  };
}
