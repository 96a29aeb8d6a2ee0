/** `checkTrace` replays and checks a mesh that changes its voters. */

import { beforeAll, expect, test } from 'vitest';
import type { Output } from '../../../src/protocol/model/output.ts';
import { formatTrace, readTrace, type Scenario, type Trace } from '../../../src/sim/index.ts';
import { urlOf } from '../../../src/sim/world/host.ts';
import { proposeChange } from '../../support/mesh-change.ts';
import { useProposals } from '../../support/proposing-nodes.ts';
import { checkTrace, runSim } from '../../support/rule-checks/with-rules.ts';

let trace: Trace = [];

beforeAll(async () => {
  const nodes = ['a', 'b', 'c'].map((id) => ({ id, votes: id === 'a' }));
  const keep = (events: Trace): void => {
    trace = readTrace(formatTrace(events));
  };
  const scenario: Scenario = async (sim) => {
    const lock = await sim.node('c').peer.acquire('x');
    const waiting = sim.node('a').peer.acquire('x');
    await proposeChange(sim.node('a').peer, { voters: { b: urlOf('b') } });
    await sim.sleep(2_000);
    expect(lock.held).toBe(true);
    await lock.release();
    await waiting;
  };
  await runSim({ nodes, peer: { lease: 1_000 }, trace: keep }, scenario, ({ world }) =>
    useProposals(world),
  );
});

/** The checks that fail if the outputs of one peer are changed. */
function failedWith(peer: string, change: (output: Output) => Output | readonly Output[]) {
  const changed = trace.map((event) => {
    if (event.type !== 'step' || event.peer !== peer) return event;
    return { ...event, outputs: event.outputs.flatMap(change) };
  });
  return checkTrace(changed).findings.map(({ check }) => check);
}

test('a trace with a configuration change is fully replayed, and passes', () => {
  expect(checkTrace(trace)).toMatchObject({ findings: [], grants: 2, unjudged: [] });
});

test('detects a peer that ignores a newer configuration', () => {
  const failed = failedWith('c', (output) => (output.type === 'configuration' ? [] : output));
  expect(failed).toContain('epochs');
});

test('detects a decision for a configuration that no voter has accepted', () => {
  const failed = failedWith('a', (output) => {
    if (output.type !== 'configuration' || output.epoch === 0) return output;
    return { ...output, configuration: { ...output.configuration, leaseMs: 5_000 } };
  });
  expect(failed).toContain('epochs');
});
