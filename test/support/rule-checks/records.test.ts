/** What a simulation reports about the records of jobs and `runOnce`. */

import { expect, test } from 'vitest';
import { formatTrace, type Trace } from '../../../src/sim/index.ts';
import { checkTrace, runSim } from './with-rules.ts';

test.each([
  { crashed: ['a', 'b'], result: 'first', losses: undefined },
  { crashed: ['a', 'b', 'c'], result: 'second', losses: 1 },
])('a run passes and counts lost records when $crashed crash', async ({ crashed, ...wanted }) => {
  let result = '';
  const { effects } = await runSim({ peer: { lease: 1_000 }, seeds: 1 }, async (sim) => {
    await sim.node('a').peer.runOnce('x', () => 'first', { keep: 60_000 });
    await sim.sleep(100);
    for (const id of crashed) sim.node(id).crash();
    await sim.converge(5_000);
    result = await sim.node('a').peer.runOnce('x', () => 'second', { keep: 60_000 });
  });
  expect({ result, losses: effects['records lost with a quorum'] }).toEqual(wanted);
});

test('a trace masks the result of runOnce, and can still be replayed', async () => {
  let events: Trace = [];
  const trace = (recorded: Trace): void => {
    events = recorded;
  };
  await runSim({ seeds: 1, trace }, async (sim) => {
    for (const { peer } of sim.nodes) await peer.runOnce('x', () => 'secret', { keep: 60_000 });
  });
  const values = formatTrace(events).match(/(?<="value":")[^"]*/g) ?? [];
  expect(values.join('')).toMatch(/^\*+$/);
  expect(checkTrace(events)).toMatchObject({ findings: [], unjudged: [] });
});
