/** `util.debounce` and `util.throttle` use the timers of the simulated process. */

import { execFileSync } from 'node:child_process';
import util, { debounce, throttle } from 'node:util';
import { expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { root } from '../../support/sources.ts';

const limiters = [
  ['debounce', (work) => debounce(work, 1_000, { leading: true })],
  ['throttle', (work) => throttle(work, 1, 1_000)],
];

test.each(limiters)('a pause delays a call through %s, and a crash drops it', async (_, create) => {
  const calls = [];
  await runSim({}, async (sim) => {
    for (const node of sim.nodes) {
      await node.run(({ id }) => {
        const save = create(() => calls.push(`${id} after ${Math.round(sim.now / 1_000)} s`));
        void Promise.all([save(), save()]);
      });
    }
    sim.node('b').pause(3_000);
    sim.node('c').crash();
    await sim.sleep(9_000);
  });
  expect(calls.slice(3)).toEqual(['a after 1 s', 'b after 3 s']);
});

test.each(limiters)('a function that %s created before the run is named', async (name, create) => {
  const save = create(() => {});
  const run = runSim({}, (sim) => sim.node('a').run(() => Promise.all([save(), save()])));
  await expect(run).rejects.toThrow(`a function that util.${name} created before the run`);
});

test('invalid arguments get the errors of Node', () =>
  runSim({}, () => {
    expect(() => util.debounce(() => {}, -1)).toThrow(/"wait" is out of range/);
    expect(() => util.throttle(() => {}, 0, 1)).toThrow(/"limit" is out of range/);
  }));

test("random calls give the same results at the same times as with Node's code", () => {
  const args = ['--expose-internals', 'test/sim/node-apis/compare-rate-limiters.ts'];
  const options = { cwd: root, encoding: 'utf8', stdio: 'pipe' };
  expect(execFileSync(process.execPath, args, options).trim().split('\n')).toEqual([
    'returns',
    'throws ABORT_ERR: The debounced call was superseded',
    'throws ABORT_ERR: The operation was aborted',
    'throws ERR_THROTTLED: The call was dropped by the throttled function',
    'throws undefined: The work failed',
  ]);
});
