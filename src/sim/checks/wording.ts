/** Claims, times and clocks in words, for the messages of violations. */

import type { Resource } from '../../protocol/model/message.ts';
import type { Claim, CoreView } from '../model/core-view.ts';
import type { Host } from '../world/host.ts';

/** Names a peer, and also its host if the names differ. Two hosts may run the same id. */
export function describeCore({ host, core }: CoreView): string {
  const { peer } = core;
  return peer === host.name ? `peer ${peer}` : `peer ${peer} on ${host.name}`;
}

/** `peer a's claim 4 on x, y (shared)`, and since when it is held, with what token. */
export function describeClaim({ core, asked, grant }: Claim): string {
  const what = `${describeCore(core)}'s claim ${asked.claim} on ${describeNames(asked.resources)}`;
  if (grant === null) return what;
  return `${what}, granted at ${msOf(grant.atUs)} ms with token ${grant.token}`;
}

export function describeNames(resources: readonly Resource[]): string {
  return resources
    .map(({ name, mode }) => (mode === 'shared' ? `${name} (shared)` : name))
    .join(', ');
}

/** What the clocks of a machine show, and whether it runs. */
export function describeClocks({ machine }: Host): string {
  const stands = machine.isPaused ? ', paused' : '';
  return `monotonic clock ${machine.monotonicMs()} ms, wall clock ${machine.wallMs()} ms${stands}`;
}

/** Milliseconds of true time. */
export function msOf(us: number): number {
  return us / 1_000;
}
