/** An internal error in a peer fails both the run and the trace check. */

import { expect, test, vi } from 'vitest';
import { Node } from '../../../src/protocol/node.ts';
import type { Trace } from '../../../src/sim/index.ts';
import { checkTrace, runSim } from '../../support/rule-checks/with-rules.ts';

test('checkTrace reports whether the replay reproduces an internal error', async () => {
  const { step } = Node.prototype;
  const bug = vi.spyOn(Node.prototype, 'step').mockImplementation(function (this: Node, ...call) {
    if (call[0].type === 'release') throw new Error('a bug in the core');
    return step.apply(this, call);
  });
  let trace: Trace = [];
  const keep = (recorded: Trace): void => {
    trace = recorded;
  };
  const run = runSim({ trace: keep }, async (sim) => {
    const lock = await sim.node('a').peer.acquire('x');
    await lock.release();
    await sim.sleep(100);
  });
  await expect(run).rejects.toThrow('a bug in the core');

  const crash = () => checkTrace(trace).findings.find(({ check }) => check === 'crash')?.message;
  expect(crash()).toContain('a had an internal error (reproduced in the replay)');
  bug.mockRestore();
  expect(crash()).toContain('a had an internal error (not reproduced in the replay)');
});
