/** Formats peers, grants and clocks for violation messages. */

import type { PeerId } from '../../protocol/model/ids.ts';
import type { Resource } from '../../protocol/model/message.ts';
import type { Host } from '../world/host.ts';
import type { Grant } from './grant.ts';

/** Returns a peer's id, plus its host name if that differs. Two hosts may run the same id. */
export function describePeer(peer: PeerId, host: Host): string {
  return peer === host.name ? `peer ${peer}` : `peer ${peer} on ${host.name}`;
}

/** Returns a string like `peer a's claim 4 on x, y (shared), granted at 12 ms with token 7`. */
export function describeGrant({ atUs, claim, core, host, resources, token }: Grant): string {
  const what = `${describePeer(core.peer, host)}'s claim ${claim} on ${describeNames(resources)}`;
  return `${what}, granted at ${atUs / 1_000} ms with token ${token}`;
}

export function describeNames(resources: readonly Resource[]): string {
  return resources
    .map(({ name, mode }) => (mode === 'shared' ? `${name} (shared)` : name))
    .join(', ');
}

/** Describes a host's clock readings, and whether the host is paused. */
export function describeClocks({ machine }: Host): string {
  const pausedSuffix = machine.isPaused ? ', paused' : '';
  const monotonic = `monotonic clock ${machine.monotonicMs()} ms`;
  return `${monotonic}, wall clock ${machine.wallMs()} ms${pausedSuffix}`;
}
