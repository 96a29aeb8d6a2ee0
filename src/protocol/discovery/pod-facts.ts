/** What a pod list says beyond its addresses, and what that means for a bootstrap (rule 13.19). */

import type { Contacts } from './contacts.ts';

/** A container that has just started, so its peer may not be listening yet (rule 13.19). */
export interface BootingContainer {
  readonly address: string;
  readonly startedAt: number;
  /** Whether the container has restarted. Otherwise, its pod is new. */
  readonly isRestart: boolean;
}

export interface PodFacts {
  /** The listed addresses whose containers are reported as stopped (rule 13.19). */
  readonly stopped: readonly string[];
  /** The stopped addresses whose pods have a different container that runs (rule 13.22). */
  readonly partlyRunning: readonly string[];
  readonly booting: readonly BootingContainer[];
  /** The listed addresses whose processes the platform is about to terminate (rule 13.20). */
  readonly terminating: readonly string[];
  /** This peer's zone, if the platform reports one (rule 13.20). */
  readonly zone: string | undefined;
  /** Whether this peer's pod omits the port declaration. This never changes. */
  readonly lacksPort: boolean;
  /**
   * Whether this peer's pod omits the port, and its rolling update will replace all pods that
   * declare it (rule 13.18).
   */
  readonly replacesAllVoters: boolean;
}

/** The facts outside Kubernetes, and before the first list. */
export const noPods: PodFacts = {
  stopped: [],
  partlyRunning: [],
  booting: [],
  terminating: [],
  zone: undefined,
  lacksPort: false,
  replacesAllVoters: false,
};

/**
 * Tolerance for container start times. The Kubernetes API truncates them to whole seconds, and a
 * peer may notice a crash one second late.
 */
const restartSlackMs = 2_000;

/**
 * Returns the listed addresses that cannot hide a voter, because no peer votes while its container
 * is reported as stopped (rule 13.19).
 */
export function stoppedAddresses(pods: PodFacts, contacts: Contacts): ReadonlySet<string> {
  return new Set(pods.stopped.filter((address) => !mayHideBusyVoter(pods, contacts, address)));
}

/**
 * Returns whether a voter may run in a different container of a stopped pod. It may be too busy to
 * respond or to read its list, so a timeout there blocks a bootstrap (rule 13.22).
 */
export function mayHideBusyVoter(pods: PodFacts, contacts: Contacts, address: string): boolean {
  if (!pods.partlyRunning.includes(address)) return false;
  const { result } = contacts.ensure(address);
  return result?.kind === 'silent' && result.cause === 'timeout';
}

/**
 * Returns the containers whose recent start explains their refusals (rule 13.19).
 *
 * @param sinceWall the latest of this peer's last quorum, its first listing and the last sign of a
 *   firewall. A container from before then may have received a vote or bootstrapped a mesh, which a
 *   firewall now hides.
 */
export function bootingSince(pods: PodFacts, sinceWall: number): readonly BootingContainer[] {
  return pods.booting.filter(({ startedAt }) => startedAt + restartSlackMs > sinceWall);
}
