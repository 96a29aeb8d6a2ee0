/** Unknown and invalid options are rejected, so that no verdict depends on an ignored option. */

import { expect, test } from 'vitest';
import * as sim from '../../../src/sim/index.ts';

const now = (): number => 0;
const inRun = (scenario: sim.Scenario) => sim.runSim({ nodes: 1 }, scenario);
const calls = {
  checkHistory: (options: never) => sim.checkHistory([], options),
  checkTrace: (options: never) => sim.checkTrace([], options),
  HistoryRecorder: (options: object) => new sim.HistoryRecorder({ now, ...options }),
  partition: (options: never) => inRun((run) => void run.partition('halves', options)),
  recordPeer: (options: never) =>
    inRun((run) => {
      sim.recordPeer(run.node(0).peer, new sim.HistoryRecorder({ now }), options);
    }),
  sleep: (options: never) => inRun((run) => run.node(0).run(({ sleep }) => sleep(1, options))),
  traceToHtml: (options: never) => sim.traceToHtml([], options),
  traceToMermaid: (options: never) => sim.traceToMermaid([], options),
};

test.each(Object.entries(calls))('%s rejects an unknown option', async (_, call) => {
  await expect(async () => call({ stict: true } as never)).rejects.toThrow(
    /unknown option "stict"\. Valid options: /,
  );
});

test.each([
  ['checkHistory', { strict: 'false' }, 'the "strict" option must be true or false'],
  ['checkHistory', { searchesAll: 1 }, 'the "searchesAll" option must be true or false'],
  ['checkHistory', { budget: Number.NaN }, 'the "budget" option must be a number'],
  ['checkTrace', { clockSkew: '5' }, 'clockSkew must be a non-negative number of milliseconds'],
  ['checkTrace', { without: 'tokens' }, 'the "without" option must be an array'],
  ['checkTrace', { without: ['exclusive'] }, 'must be one of exclusion, tokens'],
  ['partition', { breaks: 'no' }, 'the "breaks" option must be true or false'],
  ['traceToMermaid', { last: 'all' }, 'the "last" option must be a number'],
] as const)('%s rejects %o', async (name, options, message) => {
  await expect(async () => calls[name](options as never)).rejects.toThrow(message);
});

test('a SimProcess is rejected as the options of sleep() and of a HistoryRecorder', async () => {
  await inRun(async (run) => {
    await run.node(0).run((process) => {
      expect(() => process.sleep(1, process)).toThrow('unknown option "id"');
      expect(() => new sim.HistoryRecorder(process)).toThrow('unknown option "id"');
    });
  });
});
