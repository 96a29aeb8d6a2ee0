/** A stalled bootstrap in single-host mode, with a release in each role (rule 13.21). */

import assert from 'node:assert/strict';
import { type Outcome, type Role, stallBootstrap } from '../../support/machine/exited-voters.ts';
import { Machine } from '../../support/machine/machine.ts';
import { type BuiltRelease, supports } from '../../support/released.ts';

export async function requireStalledBootstraps(release: BuiltRelease): Promise<void> {
  const outcomes: readonly (readonly [Role, Outcome])[] = [
    ['killed', supports(release, 'takeovers') ? 'kept' : 'lost during the pause'],
    ['paused', supports(release, 'carriedLocks') ? 'kept' : 'lost during the bootstrap'],
    ['holder', supports(release, 'exitedVoterRenewal') ? 'kept' : 'lost during the pause'],
  ];
  for (const [role, expected] of outcomes) {
    await using machine = new Machine();
    const outcome = await stallBootstrap(machine, { [role]: release.entry });
    console.log(`With the release in the role "${role}", the lock is ${outcome}`);
    assert.equal(outcome, expected);
  }
}
