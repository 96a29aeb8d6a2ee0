/** Kills processes in a discovery directory that is shared with the last release. */

import assert from 'node:assert/strict';
import { type Holder, Machine, settled } from '../../support/machine/machine.ts';
import type { BuiltRelease } from '../../support/released.ts';

type Version = 'old' | 'new';

interface Kill {
  /** In the order of their start. Of two, the first votes. */
  readonly peers: readonly Version[];
  readonly killed: number;
  readonly system?: 'macOS';
}

const lease = 6_000;
const kills: readonly Kill[] = [
  // A voter takes over the locks of a member.
  { peers: ['new', 'old'], killed: 1 },
  { peers: ['new', 'new', 'old'], killed: 2 },
  { peers: ['old', 'new'], killed: 1 },
  { peers: ['new', 'old', 'new'], killed: 2 },
  { peers: ['new', 'old'], killed: 1, system: 'macOS' },
  { peers: ['old', 'new'], killed: 1, system: 'macOS' },
  // The survivor bootstraps.
  { peers: ['old', 'new'], killed: 0 },
  { peers: ['new', 'old'], killed: 0 },
  { peers: ['old', 'new'], killed: 0, system: 'macOS' },
];

export async function requireKills({ entry }: BuiltRelease): Promise<void> {
  for (const kill of kills) await play(kill, entry);
}

async function play(kill: Kill, library: string): Promise<void> {
  const { peers, killed, system } = kill;
  await using machine = new Machine();
  machine.system = system;
  const start = (version: Version) =>
    machine.start({ lease, ...(version === 'old' && { library }) });
  const all: Holder[] = [];
  for (const version of peers) all.push(await start(version));
  await settled(all);
  const [holder] = all.splice(killed, 1);
  const [waiter] = all;
  assert(holder && waiter);
  const [token, own] = [await holder.ask('hold', 'x'), await waiter.ask('hold', 'own')];
  const killedAt = performance.now();
  const [x] = await Promise.all([waiter.ask('hold', 'x'), holder.end('kill')]);
  const tookMs = performance.now() - killedAt;
  console.log(`${tookMs.toFixed()} ms after a kill of peer ${killed + 1} of ${peers.join(', ')}`);
  assert(tookMs < 1_000, 'The takeover must not wait for the lease');
  assert(x > token, 'The token must increase');

  // A process of the release replaces the killed one, and gets no lock that the survivor holds.
  const next = await start('old');
  await settled([...all, next]);
  assert.equal(await next.ask('isFree', 'x'), false);
  assert.equal(await next.ask('isFree', 'own'), false);
  assert.deepEqual((await waiter.ask('state')).tokens, { own, x });
}
