/** A stalled bootstrap in single-host mode, with the last release in each role (rule 13.21). */

import assert from 'node:assert/strict';
import { stallBootstrap } from '../../support/machine/exited-voters.ts';
import { Machine } from '../../support/machine/machine.ts';
import type { BuiltRelease } from '../../support/released.ts';

export async function requireStalledBootstraps(release: BuiltRelease): Promise<void> {
  for (const role of ['killed', 'paused', 'holder'] as const) {
    await using machine = new Machine();
    const outcome = await stallBootstrap(machine, { [role]: release.entry });
    assert.equal(outcome, 'kept', `With the release in the role "${role}", the lock is ${outcome}`);
  }
}
