/**
 * The diagrams of docs/how-it-works.md are generated from a run of real peers in the simulator.
 * `npx vitest run test/tidy/diagrams.test.ts --update` regenerates them.
 */

import { expect, test } from 'vitest';
import type { Sim } from '../../src/sim/scenario/sim.ts';
import { traceToMermaid } from '../../src/sim/trace/to-mermaid.ts';
import { isPeerEvent, type Trace } from '../../src/sim/trace/trace-event.ts';
import { runSim } from '../support/rule-checks/with-rules.ts';
import { textOf } from '../support/sources.ts';

/** Runs a grant and a handoff. Returns the times before, between and after them. */
async function play(sim: Sim): Promise<readonly number[]> {
  const times: number[] = [];
  const acquire = (id: string) => sim.node(id).peer.acquire('invoice');
  const cut = async (): Promise<void> => {
    await sim.sleep(100); // The last messages arrive.
    times.push(sim.now);
  };
  await cut();
  const first = await acquire('a');
  await cut();
  await Promise.all([acquire('b'), sim.sleep(10).then(() => first.release())]);
  await cut();
  return times;
}

test('how-it-works.md matches a simulated grant and handoff', async () => {
  let trace: Trace = [];
  let times: readonly number[] = [];
  const keep = (recorded: Trace): void => {
    trace = recorded.filter(isPeerEvent);
  };
  await runSim({ nodes: 3, network: 1, trace: keep }, async (sim) => {
    times = await play(sim);
  });
  const diagrams = times.slice(1).map((to, index) => {
    const from = times[index] ?? to;
    return traceToMermaid(trace.filter(({ at = 0 }) => at >= from && at < to));
  });
  const block = /(?<=^```mermaid\n)[\s\S]*?(?=^```$)/gm;
  const page = textOf('docs/how-it-works.md');
  expect(page.match(block)).toHaveLength(diagrams.length);
  const drawn = page.replace(block, () => diagrams.shift() ?? '');
  await expect(drawn).toMatchFileSnapshot('../../docs/how-it-works.md');
});
