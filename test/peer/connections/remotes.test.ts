/** How long a peer remembers members that have left. */

import { expect, test } from 'vitest';
import { Remotes } from '../../../src/peer/connections/remotes.ts';
import { CurrentMesh } from '../../../src/peer/options/current-mesh.ts';
import { defaultLinkLimits } from '../../../src/peer/options/limits.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import type { Connection } from '../../../src/peer/runtime/transport.ts';
import { incarnation, peerId } from '../../../src/protocol/model/ids.ts';

const lease = 10_000;

/**
 * `stays` is linked throughout. Three members leave, at 0 s, 6 s and 12 s. Finally, `new` links.
 */
function keptMembers(discovery: object | null): string[] {
  let nowMs = 0;
  const options = { ...resolveOptions({ lease }), discovery };
  const remotes = new Remotes(
    { id: options.id, mesh: new CurrentMesh(options), limits: defaultLinkLimits },
    { monotonic: () => nowMs, random: () => 0.5 },
  );
  const link = (id: string) => {
    const remote = remotes.getOrAdd(peerId(id));
    remote.linked({} as Connection, { incarnation: incarnation(1) } as never, nowMs);
    return remote;
  };
  link('stays');
  for (const [at, remote] of ['first', 'second', 'third'].map(link).entries()) {
    nowMs = at * 0.6 * lease;
    remote.ended('failed', { code: 'closed', detail: 'the process has ended' }, nowMs);
  }
  link('new');
  return remotes.all().map(({ peer }) => peer);
}

test('with discover, a peer forgets the members that have been away for a lease', () => {
  expect(keptMembers({})).toEqual(['stays', 'second', 'third', 'new']);
});

test('with fixed ids, a peer remembers members that left, because they may restart', () => {
  expect(keptMembers(null)).toEqual(['stays', 'first', 'second', 'third', 'new']);
});
