/**
 * Kills a mutant of rule 13.17. The mutant needs an input order that the trace player cannot
 * produce, and unequal leases, which the model checker does not support.
 */

import { expect, onTestFinished, test } from 'vitest';
import { parseMutant } from './mutants.ts';
import { mutate } from './mutate.ts';
import { Thread } from './thread.ts';

/** The mutant's check names a function in `test/support/late-addresses.ts`. */
function runWith(definition: string): Promise<unknown> {
  const mutant = parseMutant(definition);
  const thread = new Thread('test/support/late-addresses.ts', mutate(mutant));
  onTestFinished(() => thread.close());
  return thread.call(mutant.check, []);
}

test('a mutant that ignores a late holder announces a lease that is too short', async () => {
  const announcement = await runWith(`late-holder-is-ignored: check lateHolder, rules 13.17
A holder that is first listed during the wait does not raise the lease of the new mesh.
@ src/protocol/discovery/bootstrap.ts
- report?.isFounding || report?.holdsLocks
+ report?.isFounding`);
  expect(announcement).toMatchObject({ type: 'gather', leaseMs: 0 });
});
