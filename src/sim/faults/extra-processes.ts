/**
 * Implements the faults that start an extra process: a duplicate of a peer, a short-lived member,
 * or a peer with different mesh-wide options.
 */

import type { Peer } from '../../peer/api/peer.ts';
import type { Host } from '../world/host.ts';
import type { World } from '../world/world.ts';
import type { Fault, PlanMesh } from './fault.ts';

export interface FaultsSetup {
  readonly world: World;
  /** The hosts that faults refer to by index. */
  readonly hosts: readonly Host[];
  readonly mesh: PlanMesh;
  /** Called if a host cannot be started. */
  onStartFailed(host: Host, error: unknown): void;
  /** Called when a process has exited or crashed. */
  onDeath(host: Host): void;
}

type GuestFault = Fault & { do: 'duplicate' | 'join' | 'misfit' };

/** Time for which an added member holds each lock, and waits before its next attempt. */
const intervalMs = 20;

/** Starts the extra process. Returns a function that stops it if it is still running. */
export function addGuest(fault: GuestFault, setup: FaultsSetup): () => void {
  const { world } = setup;
  const host = world.add({
    name: nameOf(fault, setup),
    clock: { offsetMs: 0, driftPpm: 0 },
    hasDisk: false,
    peer: optionsFor(fault, setup),
  });
  host.start().then(
    (peer) => {
      if (fault.do === 'join') void takeLocks(host, peer);
    },
    (error: unknown) => setup.onStartFailed(host, error),
  );
  return () => leave(host, fault, setup);
}

function leave(host: Host, fault: GuestFault, { world, onDeath }: FaultsSetup): void {
  if (fault.do === 'misfit' && host.peer?.status().voters.every(isUnreachable) === true) {
    world.effects.count('peers refused for their options');
  }
  if (!host.process.isAlive) return;
  if (fault.do === 'join' && fault.leaves === 'close') {
    void host.stop().then(() => onDeath(host));
    return;
  }
  host.kill({ network: 'reset', disk: 'last write kept' });
  onDeath(host);
}

function isUnreachable({ state }: { readonly state: string }): boolean {
  return state === 'unreachable';
}

/** Repeatedly acquires and releases a lock for as long as the process runs. */
async function takeLocks(host: Host, peer: Peer): Promise<void> {
  const rest = (): Promise<void> => {
    return new Promise((resolve) => {
      host.process.sleep(intervalMs, () => resolve());
    });
  };
  while (host.isUp) {
    const lock = await peer.tryAcquire('x').catch(() => null);
    await rest();
    await lock?.release();
    await rest();
  }
}

function nameOf(fault: GuestFault, { world, hosts }: FaultsSetup): string {
  const count = world.hosts.size - hosts.length + 1;
  switch (fault.do) {
    case 'duplicate':
      return `${hosts[fault.host]?.name}-${count + 1}`;
    case 'join':
      return `j${count}`;
    case 'misfit':
      return `x${count}`;
  }
}

function optionsFor(fault: GuestFault, setup: FaultsSetup): Host['options'] {
  const { hosts, mesh } = setup;
  const member = { ...hosts[0]?.options, id: nameOf(fault, setup), listen: undefined };
  switch (fault.do) {
    case 'duplicate':
      return hosts[fault.host]?.options ?? {};
    case 'join':
      return member;
    case 'misfit':
      return { ...member, members: true, lease: mesh.leaseMs + 1_000 };
  }
}
