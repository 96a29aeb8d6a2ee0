/** The package's own `runSim` and `checkTrace` find violations, without the checks of the tests. */

import { expect, test, vi } from 'vitest';
import { stamp } from '../../../src/protocol/model/ids.ts';
import { Node } from '../../../src/protocol/node.ts';
import { checkTrace, runSim, type Sim, type Trace } from '../../../src/sim/index.ts';

/** Hides the only instance from a new one, so that two meshes grant the same lock. */
async function splitBrain(sim: Sim): Promise<void> {
  await sim.node('a').peer.acquire('x');
  sim.deployment.isolate('zone-1');
  sim.deployment.unlist('a');
  await sim.deployment.add({ boot: 0 }).run(({ peer }) => peer.acquire('x'));
  await sim.sleep(1_000);
}

const oneInstance = { discovery: {}, nodes: 1 };

async function takeTurns(sim: Sim): Promise<void> {
  for (const { peer } of sim.nodes) await (await peer.acquire('x')).release();
}

/** Makes every core grant every lock with the same token. */
function repeatTokens(): void {
  const { step } = Node.prototype;
  vi.spyOn(Node.prototype, 'step').mockImplementation(function (this: Node, ...call) {
    return step.apply(this, call).map((output) => {
      return output.type === 'granted' ? { ...output, token: stamp(1) } : output;
    });
  });
}

function checksFailedBy(trace: Trace): string[] {
  return checkTrace(trace).findings.map(({ check }) => check);
}

test('two holders in two meshes fail the run and its trace', async () => {
  let trace: Trace = [];
  const run = runSim({ ...oneInstance, trace: (recorded) => (trace = recorded) }, splitBrain);
  await expect(run).rejects.toMatchObject({ source: 'exclusion' });
  expect(checksFailedBy(trace)).toEqual(['exclusion']);
});

test('a repeated token fails the run and its trace', async () => {
  repeatTokens();
  let trace: Trace = [];
  const run = runSim({ trace: (recorded) => (trace = recorded) }, takeTurns);
  await expect(run).rejects.toMatchObject({ source: 'tokens' });
  expect(checksFailedBy(trace)).toEqual(['tokens']);
});

test('two holders pass with checks: false', async () => {
  expect(await runSim({ ...oneInstance, checks: false }, splitBrain)).toMatchObject({ grants: 2 });
});

test('a frozen clock disables exclusion, but not tokens', async () => {
  const run = runSim({ peer: { lease: 1_000 } }, async (sim) => {
    const lock = await sim.node('a').peer.acquire('x');
    sim.node('a').clock.freeze();
    sim.node('a').pause();
    sim.node('a').clock.jump(-60_000);
    await sim.node('b').peer.acquire('x');
    expect(lock.held).toBe(true);
  });
  expect(await run).toMatchObject({ grants: 2 });

  repeatTokens();
  const repeated = runSim({}, async (sim) => {
    await (await sim.node('a').peer.acquire('x')).release();
    sim.node('c').clock.freeze();
    await sim.node('b').peer.acquire('x');
  });
  await expect(repeated).rejects.toMatchObject({ source: 'tokens' });
});

test('an internal error fails the run with the stack of its cause', async () => {
  const { step } = Node.prototype;
  vi.spyOn(Node.prototype, 'step').mockImplementation(function buggyStep(this: Node, ...call) {
    if (call[0].type === 'release') throw new Error('a bug in the core');
    return step.apply(this, call);
  });
  await expect(runSim({}, takeTurns)).rejects.toMatchObject({
    source: 'crash',
    message: expect.stringContaining('buggyStep'),
  });
});
