/**
 * Connects the peer to a running simulation without loading the simulator. The hooks are a global,
 * so that they also reach a different copy of this package. They exist only during a simulation.
 */

import type { Peer } from '../api/peer.ts';

export interface SimulatorHooks {
  /** Returns the calling simulated process's peer, or `undefined` outside a simulation. */
  createPeer(options: unknown): Peer | undefined;
  isInProcess(): boolean;
  /** Fails the run if the caller is part of a simulation. */
  onRealPeerUsed(): void;
}

export const simulatorHooksKey: unique symbol = Symbol.for('lockmesh.simulator');

export function simulatorHooks(): SimulatorHooks | undefined {
  return (globalThis as { [simulatorHooksKey]?: SimulatorHooks })[simulatorHooksKey];
}
