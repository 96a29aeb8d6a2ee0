/**
 * The simulator treats an `undefined` option as absent. The objects below set every option to
 * `undefined`, so the compiler also checks that each type accepts it.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { lockCommands } from '../../../src/sim/fast-check.ts';
import {
  checkHistory,
  HistoryRecorder,
  type HistoryRecorderOptions,
  recordPeer,
  type Sim,
  type SimAtOptions,
  type SimClockOptions,
  type SimNodeOptions,
  type SimOptions,
  type SimPeerOptions,
  type SimReport,
  swarm,
  type Trace,
  traceToHtml,
  traceToMermaid,
} from '../../../src/sim/index.ts';
import { checkTrace, runSim } from '../../support/rule-checks/with-rules.ts';

/** All options of a call, each of them `undefined`. */
type Absent<Options> = { readonly [Name in keyof Options]-?: undefined };

const clock: Absent<SimClockOptions> = { drift: undefined, offset: undefined };
const node: Absent<Omit<SimNodeOptions, 'id'>> = {
  clock: undefined,
  disk: undefined,
  spare: undefined,
  votes: undefined,
};
const peer: Absent<SimPeerOptions> = {
  allowSteal: undefined,
  deadlockProbeAfter: undefined,
  discoveryDelay: undefined,
  lease: undefined,
  limits: undefined,
  linger: undefined,
  logger: undefined,
  maxClockAhead: undefined,
  maxClockDrift: undefined,
  mesh: undefined,
  prepareTimeout: undefined,
  queryScope: undefined,
  quorum: undefined,
  replicas: undefined,
  secret: undefined,
  zone: undefined,
};
const options: Absent<SimOptions> = {
  checks: undefined,
  cold: undefined,
  discovery: undefined,
  faults: undefined,
  goals: undefined,
  network: undefined,
  nodes: undefined,
  peer: undefined,
  replay: undefined,
  seeds: undefined,
  shrink: undefined,
  timeout: undefined,
  trace: undefined,
  twice: undefined,
};

async function takeTurns(sim: Sim): Promise<void> {
  const lock = await sim.node('a').peer.acquire('x');
  await lock.release();
}

function run(given: SimOptions): Promise<SimReport> {
  return runSim(given, takeTurns);
}

/** The first value that a fast-check arbitrary generates. */
function firstOf(arbitrary: fc.Arbitrary<unknown>): unknown {
  return fc.sample(arbitrary, { seed: 1, numRuns: 1 })[0];
}

test('runSim() uses the defaults for undefined options', async () => {
  const plain = await run({});
  expect(await run(options)).toEqual(plain);
  expect(await run({ peer })).toEqual(plain);
  const nodes = ['a', 'b', 'c'].map((id) => ({ id, ...node }));
  expect(await run({ nodes })).toEqual(plain);
  expect(await run({ nodes: nodes.map((each) => ({ ...each, clock })) })).toEqual(plain);
});

test('scenario calls use the defaults for undefined options', async () => {
  const at: Absent<SimAtOptions> = {
    node: undefined,
    nth: undefined,
    timeout: undefined,
    with: undefined,
  };
  await runSim({ checks: false }, async (sim) => {
    const partition = { breaks: undefined, every: undefined, for: undefined, order: undefined };
    sim.partition('halves', partition).heal();
    await sim.until(() => true, { timeout: undefined, what: undefined });
    const sent = sim.at('commit sent', at);
    await sim.node('a').peer.acquire('x');
    expect((await sent).node).toBe('a');
    const slept = sim.node('c').run(async ({ now, sleep }) => {
      const before = now();
      await sleep(5, { signal: undefined });
      return now() - before;
    });
    expect(await slept).toBeGreaterThanOrEqual(5);
    sim.node('b').crash({ disk: undefined, network: undefined });
    await sim.node('b').restart();
    await sim.node('b').stop({ drain: undefined });
    expect(sim.node('b').isUp).toBe(false);
  });
});

test('swarms and commands use the defaults for undefined options', () => {
  expect(swarm({ for: undefined, kinds: undefined })).toEqual(swarm());
  const script = { length: undefined, names: undefined, nodes: undefined, steals: undefined };
  expect(firstOf(lockCommands(script))).toEqual(firstOf(lockCommands()));
});

test('trace and history functions use the defaults for undefined options', async () => {
  const traces: Trace[] = [];
  let ticks = 0;
  const recording: HistoryRecorderOptions = {
    now: () => ++ticks,
    ...{ error: undefined, onOperation: undefined },
  };
  const recorder = new HistoryRecorder(recording);
  await runSim({ trace: (trace) => traces.push(trace) }, async (sim) => {
    const recorded = recordPeer(sim.node('a').peer, recorder, { client: undefined });
    await (await recorded.acquire('x')).release();
  });
  const trace = traces[0] ?? [];
  expect(trace).not.toEqual([]);
  expect(checkTrace(trace, { clockSkew: undefined, without: undefined })).toEqual(
    checkTrace(trace),
  );
  expect(traceToHtml(trace, { title: undefined })).toBe(traceToHtml(trace));
  expect(traceToMermaid(trace, { last: undefined })).toBe(traceToMermaid(trace));
  const rules = { budget: undefined, searchesAll: undefined, strict: undefined };
  expect(recorder.operations).not.toEqual([]);
  expect(checkHistory(recorder.operations, rules)).toEqual(checkHistory(recorder.operations));
});
