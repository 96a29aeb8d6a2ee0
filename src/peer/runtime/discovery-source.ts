/**
 * Defines the discovery source, which lists all instances' addresses for a peer with `discover`.
 */

import type { LookUpResult } from '../../protocol/discovery/own-state.ts';
import type { Pod } from '../../protocol/discovery/pods.ts';

export interface SourceAnswer extends LookUpResult {
  /**
   * A warning that other instances might not find this peer, with a fix. It can be a false alarm.
   */
  readonly warning?: string | undefined;
  /** The listed pods, for use in messages. Set only in Kubernetes. */
  readonly pods?: readonly Pod[] | undefined;
}

/** Receives the errors after which other peers could wrongly conclude that this one has exited. */
export interface ExitProofWatcher {
  onNoLivenessFile(error: unknown): void;
  onUnmarkedSocket(error: unknown): void;
}

/**
 * A source of addresses. An address is the part of a URL after `ws://`: `10.0.0.1:7400`,
 * `[fd00::1]:7400` or the name of a socket file.
 */
export interface DiscoverySource {
  /**
   * Lists all addresses. Settles within seconds. If it rejects, the error's message is logged.
   *
   * @param hasQuorum lets the source skip a costly check that only a bootstrapping peer needs
   * @param signal aborted when the peer stops
   */
  list(hasQuorum?: boolean, signal?: AbortSignal): Promise<SourceAnswer>;
  /** Returns the addresses at which this process's listener with this URL accepts connections. */
  addressesOf(url: string): readonly string[];
  /**
   * Keeps this peer listed: in single-host mode, restores its file. Called about once a second, and
   * whenever the peer's role changes.
   *
   * @param onHidden called when `isHidden` becomes true, before the listener closes
   */
  stayListed?(isVoter: boolean, onHidden: () => void): void;
  /** This pod's namespace. Set only in Kubernetes. */
  readonly namespace?: string;
  /** Whether this peer's file is missing and cannot be restored. */
  readonly isHidden?: boolean;
  /** Whether other peers can rely on `hasProvablyExited` to detect this process's exit. */
  readonly offersExitProof?: boolean;
  /** Call it before the peer listens. */
  watchExitProof?(watcher: ExitProofWatcher): void;
  /**
   * Resolves to whether the socket file refuses connections and its owner has left no work running.
   * Never rejects.
   */
  hasProvablyExited?(address: string): Promise<boolean>;
  /** Returns the id of the process that listens on the socket file, if the system exposes it. */
  pidAt?(address: string): number | undefined;
  /** Deletes the socket files that have refused connections for at least `ageMs`. */
  removeRefusing?(ageMs: number): void;
}
