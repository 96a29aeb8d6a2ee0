/**
 * Bootstraps in a discovery directory that current peers share with peers of the last release. Both
 * versions take part as bootstrapping peers and as holders, and every survivor keeps its lock.
 * `Rivals` checks mutual exclusion and tokens.
 */

import assert from 'node:assert/strict';
import { Machine } from '../../support/machine/machine.ts';
import {
  formMesh,
  holdAndQueue,
  holdOf,
  kill,
  Rivals,
  recovered,
} from '../../support/machine/rivals.ts';
import type { BuiltRelease } from '../../support/released.ts';

/** Each survives the kill of two voters. The first is the oldest, and bootstraps. */
type Survivors = readonly `${'old' | 'new'} ${'holder' | 'waiter'}`[];

const lease = 10_000;
const bootstraps: readonly Survivors[] = [
  ['new holder', 'old waiter', 'new holder'],
  ['new holder', 'old holder', 'new holder'],
  ['old holder', 'new holder'],
  ['old waiter', 'new holder', 'old holder'],
];

export async function requireBootstraps({ entry }: BuiltRelease): Promise<void> {
  for (const peers of bootstraps) {
    await using machine = new Machine();
    await Rivals.run(machine, lease, (rivals) => play(rivals, peers, entry));
  }
}

async function play(rivals: Rivals, peers: Survivors, library: string): Promise<void> {
  const roles = ['old holder', 'new holder', ...peers];
  const all = await Promise.all(
    roles.map((role) => rivals.start(role.startsWith('old') ? library : undefined)),
  );
  const holders = all.filter((_, at) => roles[at]?.endsWith('holder'));
  await formMesh(all);
  await holdAndQueue(holders, all);
  const [voters, survivors] = [all.slice(0, 2), all.slice(2)];
  await kill(voters);
  await recovered(survivors, voters, lease);
  const losers = survivors.filter((rival) => holdOf(rival, rival.home)?.lostAt);
  assert.equal(losers.length, 0, `Locks were lost in a bootstrap of ${peers.join(', ')}`);
}
