/** Kills processes in a discovery directory that current peers share with peers of a release. */

import assert from 'node:assert/strict';
import { type Holder, Machine, settled } from '../../support/machine/machine.ts';
import { type BuiltRelease, supports } from '../../support/released.ts';

type Version = 'old' | 'new';

interface Kill {
  /** In the order of their start. Of two, the first votes. */
  readonly peers: readonly Version[];
  readonly killed: number;
  readonly waits: 'a lease' | 'a moment';
  /** An old bootstrapping peer waits until its own locks have expired. */
  readonly losesLocks?: true;
  readonly system?: 'macOS';
}

const lease = 6_000;
/** The results with a release that has no takeovers. */
const kills: readonly Kill[] = [
  // An old holder has not allowed a takeover.
  { peers: ['new', 'old'], killed: 1, waits: 'a lease' },
  { peers: ['new', 'new', 'old'], killed: 2, waits: 'a lease' },
  // An old voter takes nothing over.
  { peers: ['old', 'new'], killed: 1, waits: 'a lease' },
  { peers: ['new', 'old', 'new'], killed: 2, waits: 'a lease' },
  // The survivor founds.
  { peers: ['old', 'new'], killed: 0, waits: 'a moment' },
  { peers: ['new', 'old'], killed: 0, waits: 'a lease', losesLocks: true },
];

/** The results on macOS with a release that has no held file. */
const killsOnMacOs: readonly Kill[] = [
  { peers: ['new', 'old'], killed: 1, waits: 'a lease' },
  { peers: ['old', 'new'], killed: 1, waits: 'a lease' },
  { peers: ['old', 'new'], killed: 0, waits: 'a moment' },
];

export async function requireKills(release: BuiltRelease): Promise<void> {
  const { entry } = release;
  for (const kill of kills) {
    const { peers, killed } = kill;
    await play(supports(release, 'takeovers') ? { peers, killed, waits: 'a moment' } : kill, entry);
  }
  for (const kill of killsOnMacOs) {
    const waits = supports(release, 'heldFile') ? 'a moment' : kill.waits;
    await play({ ...kill, waits, system: 'macOS' }, entry);
  }
}

async function play(kill: Kill, library: string): Promise<void> {
  const { peers, killed, waits, losesLocks, system } = kill;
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
  assert(
    waits === 'a lease' ? tookMs > 0.75 * lease : tookMs < 1_000,
    `The takeover must take ${waits}`,
  );
  assert(x > token, 'The token must increase');

  // A process of the release replaces the killed one, and gets no lock that the survivor holds.
  const next = await start('old');
  await settled([...all, next]);
  assert.equal(await next.ask('isFree', 'x'), false);
  assert.equal(await next.ask('isFree', 'own'), losesLocks === true);
  assert.deepEqual((await waiter.ask('state')).tokens, losesLocks ? { x } : { own, x });
}
