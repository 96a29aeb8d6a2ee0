/** Where a peer with `discover` learns the addresses of its instances. */

/** An address is what stands after `ws://`: `10.0.0.1:7400`, `[fd00::1]:7400` or a socket file. */
export interface DiscoverySource {
  /** Lists all addresses. Settles within seconds. The message of a rejection is for the log. */
  list(): Promise<readonly string[]>;
  /** The addresses at which a listener of this process with this url accepts connections. */
  addressesOf(url: string): readonly string[];
  /** Comes about once a second, and at each change of role. A folder restores its own file. */
  stayListed?(isVoter: boolean): void;
}
