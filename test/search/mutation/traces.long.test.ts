/** Each trace kills its mutant by showing the failure that the broken rule prevents. */

import { describe, expect, onTestFinished, test } from 'vitest';
import { textOf } from '../../support/sources.ts';
import { mutate } from './mutate.ts';
import { Thread } from './thread.ts';
import { discoveryTraceMutants, protocolTraceMutants } from './trace-mutants.ts';

describe.each([
  ['test/protocol/traces', 'test/support/trace.ts', protocolTraceMutants],
  ['test/protocol/discovery/traces', 'test/support/discovery-trace.ts', discoveryTraceMutants],
])('in %s', (directory, player, mutants) => {
  test.each(mutants)('the trace $check kills $name', async ({ wrong, ...mutant }) => {
    const trace = textOf(`${directory}/${mutant.check}.txt`);
    const thread = new Thread(player, mutate(mutant));
    onTestFinished(() => thread.close());
    expect(trace).not.toMatch(wrong);
    expect(await thread.call('playTrace', [trace])).toMatch(wrong);
  });
});
