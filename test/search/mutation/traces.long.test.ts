/** With its bug, a trace shows the harm that its rule prevents. */

import { describe, expect, onTestFinished, test } from 'vitest';
import { textOf } from '../../support/sources.ts';
import { plant } from './mutate.ts';
import { Thread } from './thread.ts';
import { ofDiscovery, ofProtocol } from './trace-mutants.ts';

describe.each([
  ['test/protocol/traces', 'test/support/trace.ts', ofProtocol],
  ['test/protocol/discovery/traces', 'test/support/discovery-trace.ts', ofDiscovery],
])('in %s', (folder, player, bugs) => {
  test.each(bugs)('the trace $check finds $name', async ({ wrong, ...bug }) => {
    const trace = textOf(`${folder}/${bug.check}.txt`);
    const thread = new Thread(player, plant(bug));
    onTestFinished(() => thread.close());
    expect(trace).not.toMatch(wrong);
    expect(await thread.call('playTrace', [trace])).toMatch(wrong);
  });
});
