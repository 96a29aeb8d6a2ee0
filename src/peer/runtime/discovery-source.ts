/** Where a peer with `discover` learns the addresses of its instances. */

import type { Answer } from '../../protocol/discovery/own-state.ts';
import type { Pod } from '../../protocol/discovery/pods.ts';

export interface SourceAnswer extends Answer {
  /** Why other instances may not find this peer, and the cure. The set-up may be right anyway. */
  readonly doubt?: string | undefined;
  /** In Kubernetes, for messages. */
  readonly pods?: readonly Pod[] | undefined;
}

/** An address is what stands after `ws://`: `10.0.0.1:7400`, `[fd00::1]:7400` or a socket file. */
export interface DiscoverySource {
  /**
   * Lists all addresses. Settles within seconds. The message of a rejection is for the log.
   *
   * @param hasQuorum lets the source skip a costly check that only a founder needs
   * @param signal aborts when the peer stops
   */
  list(hasQuorum?: boolean, signal?: AbortSignal): Promise<SourceAnswer>;
  /** The addresses at which a listener of this process with this url accepts connections. */
  addressesOf(url: string): readonly string[];
  /**
   * Comes about once a second, and at each change of role. A folder restores its own file.
   *
   * @param onHidden is called when `isHidden` becomes true, before the listener closes
   */
  stayListed?(isVoter: boolean, onHidden: () => void): void;
  /** Of this pod, in Kubernetes. */
  readonly namespace?: string;
  /** Whether the own file is gone, and cannot be restored. */
  readonly isHidden?: boolean;
  /** Whether `showsEndOf` can be true for this peer only after its process has ended. */
  readonly showsOwnEnd?: boolean;
  /** Whether that socket file refuses, and its owner has left no work running. Never rejects. */
  showsEndOf?(address: string): Promise<boolean>;
  /** The process that listens on that socket file, if the system shows it. */
  pidAt?(address: string): number | undefined;
  /** Deletes the socket files that have refused for so long. */
  removeRefusing?(ageMs: number): void;
}
