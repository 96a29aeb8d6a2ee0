/**
 * Bootstraps in a discovery directory that current peers share with peers of a release. They may
 * take a lease period and lose locks. `Rivals` checks mutual exclusion, tokens, and that no lock is
 * lost before its deadline.
 *
 * The release's peers take part both as bootstrapping peers and as holders. The test also kills a
 * bootstrapping peer after its announcement.
 */

import assert from 'node:assert/strict';
import { Machine } from '../../support/machine/machine.ts';
import {
  formMesh,
  holdAndQueue,
  holdOf,
  kill,
  type Rival,
  Rivals,
  recovered,
} from '../../support/machine/rivals.ts';
import { type BuiltRelease, supports } from '../../support/released.ts';
import { until } from '../../support/until.ts';

interface Founding {
  /** They survive the kill of two voters. The first is the oldest, and founds. */
  readonly peers: readonly `${'old' | 'new'} ${'holder' | 'waiter'}`[];
  /**
   * The bootstrapping peer is killed once the last peer has joined it. An old holder delays its
   * opening.
   */
  readonly killsFounder?: true;
  readonly keepsLocks?: true;
}

/** The results with a release whose peers do not carry their locks. */
const foundings: readonly Founding[] = [
  { peers: ['new holder', 'old waiter', 'new holder'], keepsLocks: true },
  { peers: ['new holder', 'old holder', 'new holder'] },
  { peers: ['old holder', 'new holder'] },
  { peers: ['old waiter', 'new holder', 'old holder'] },
  { peers: ['new holder', 'old holder', 'new holder'], killsFounder: true },
];

/** If all peers carry their locks, none is lost, and no holder delays the opening for a kill. */
const foundingsWithCarry: readonly Founding[] = foundings
  .filter(({ killsFounder }) => !killsFounder)
  .map(({ peers }) => ({ peers, keepsLocks: true }));

export async function requireFoundings(release: BuiltRelease): Promise<void> {
  const { entry } = release;
  for (const founding of supports(release, 'carriedLocks') ? foundingsWithCarry : foundings) {
    await using machine = new Machine();
    await Rivals.run(machine, leaseOf(founding), (rivals) => play(rivals, founding, entry));
  }
}

/** Only a bootstrap that waits for a lease needs a short one. */
function leaseOf({ keepsLocks }: Founding): number {
  return keepsLocks ? 10_000 : 5_000;
}

async function play(rivals: Rivals, founding: Founding, library: string): Promise<void> {
  const { keepsLocks, killsFounder, peers } = founding;
  const roles = ['old holder', 'new holder', ...peers];
  const all = await Promise.all(
    roles.map((role) => rivals.start(role.startsWith('old') ? library : undefined)),
  );
  const holders = all.filter((_, at) => roles[at]?.endsWith('holder'));
  await formMesh(all);
  await holdAndQueue(holders, all);
  const oldMesh = all[0]?.sight.foundedAt;
  await kill(all.slice(0, 2));
  if (killsFounder) await killFounder(all.slice(2), oldMesh);
  const ended = all.slice(0, killsFounder ? 3 : 2);
  const survivors = all.slice(ended.length);
  await recovered(survivors, ended, leaseOf(founding));
  const losers = survivors.filter((rival) => holdOf(rival, rival.home)?.lostAt);
  await until('each lost lock has its next grant', async () => {
    return losers.every(({ home }) => survivors.every((rival) => holdOf(rival, home)));
  });
  const title = `${peers.join(', ')}${killsFounder ? ', whose bootstrapping peer is killed' : ''}`;
  console.log(`${losers.length} locks lost in a bootstrap of ${title}`);
  if (keepsLocks) assert.equal(losers.length, 0, 'Every survivor must keep its lock');
}

async function killFounder(
  [founder, old, joiner]: readonly Rival[],
  oldMesh: unknown,
): Promise<void> {
  assert(founder && old && joiner);
  await until('a holder has joined the announced mesh', async () => {
    const { foundedAt } = founder.sight;
    return foundedAt !== null && foundedAt !== oldMesh && joiner.sight.foundedAt === foundedAt;
  });
  await kill([founder]);
  assert.equal(
    old.sight.foundedAt,
    oldMesh,
    'The bootstrapping peer must exit before it can open the mesh',
  );
  assert.equal(holdOf(joiner, joiner.home)?.lostAt, null, 'The holder must carry its lock');
  await until('the old peer has bootstrapped', async () =>
    joiner.sight.voters.includes(old.sight.id),
  );
}
