/** A run with random faults has a legal history and a trace without findings. */

import { expect, test } from 'vitest';
import type { Peer } from '../../../src/peer/api/peer.ts';
import {
  checkHistory,
  formatHistory,
  formatTrace,
  HistoryRecorder,
  parseHistory,
  readTrace,
  recordPeer,
  type SimProcess,
  swarm,
  type Trace,
} from '../../../src/sim/index.ts';
import { checkTrace, runSim } from '../../support/rule-checks/with-rules.ts';

async function takeTurn(peer: Peer, { random, sleep }: SimProcess): Promise<void> {
  const mode = random() < 0.5 ? 'shared' : 'exclusive';
  await using lock = await (random() < 0.2 ? peer.tryAcquire('x') : peer.acquire('x', { mode }));
  await sleep(100);
  await lock?.downgrade();
  await sleep(100);
}

async function record(seed: number) {
  let moment = 0;
  let trace: Trace = [];
  const recorder = new HistoryRecorder({ now: () => ++moment });
  const faults = swarm({ for: 4_000, kinds: ['crash', 'partition', 'pause', 'reset', 'stop'] });
  const nodes = ['a', 'b', 'c'].map((id) => ({ id, disk: true }));
  const keep = (recorded: Trace): void => {
    trace = recorded;
  };
  await runSim({ nodes, seeds: [seed], faults, peer: { lease: 500 }, trace: keep }, async (sim) => {
    for (const node of sim.nodes) {
      void node.run(async (process) => {
        const peer = recordPeer(process.peer, recorder);
        recorder.died(node.id);
        while (!process.signal.aborted) {
          // Failures are recorded in the history.
          await takeTurn(peer, process).catch(() => {});
          await process.sleep(20);
        }
      });
    }
    await sim.sleep(5_000);
    for (const { id } of sim.nodes) recorder.died(id);
  });
  return { history: recorder.operations, trace };
}

test('histories and traces of a swarm pass their checks after a text round trip', async () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= 5; seed += 1) {
    const { history, trace } = await record(seed);
    expect(parseHistory(formatHistory(history))).toEqual(history);
    expect(checkHistory(history), `seed ${seed}`).toMatchObject({ verdict: 'ok' });
    for (const { op, result } of history) seen.add(`${op} ${result}`);
    const compared = trace.filter(({ type }) => type === 'step').length;
    const report = checkTrace(readTrace(formatTrace(trace)));
    expect(report, `seed ${seed}`).toMatchObject({ findings: [], unjudged: [], compared });
  }
  const cases = ['acquire unknown', 'downgrade ok', 'lost ok', 'release ok', 'try busy'];
  expect([...seen]).toEqual(expect.arrayContaining(cases));
});
