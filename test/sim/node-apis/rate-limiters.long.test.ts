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

test.each(limiters)('a graceful stop waits for %s, except after unref()', async (_, create) => {
  const calls = [];
  await runSim({ seeds: 1, nodes: 5 }, async (sim) => {
    for (const [id, method] of Object.entries({ a: 'ref', b: 'unref' })) {
      await sim.node(id).run(({ peer }) => {
        process.on('SIGTERM', () => peer.close());
        const save = create(() => calls.push(id))[method]();
        void Promise.all([save(), save()]);
      });
      await sim.node(id).stop();
    }
  });
  expect(calls).toEqual(['a', 'a', 'b']);
});

test('a superseded or dropped call is no unhandled rejection', () =>
  runSim({}, async (sim) => {
    const save = debounce(() => {}, 100, { rejectOnCancel: true });
    const send = throttle(() => {}, 1, 100, { overflow: 'drop' });
    for (const call of [save, save, send, send]) void call();
    await sim.sleep(200);
  }));

test('invalid arguments get the errors of Node', () =>
  runSim({}, () => {
    expect(() => util.debounce(() => {}, -1)).toThrow(/"wait" is out of range/);
    expect(() => util.throttle(() => {}, 0, 1)).toThrow(/"limit" is out of range/);
  }));

test("a run under mocked timers leaves Node's own functions working", () => {
  // An `import` of node:util would load both functions before the mock.
  const program = `const { mock } = require('node:test');
    const util = require('node:util');
    const { runSim } = require('lockmesh/sim');
    mock.timers.enable();
    runSim({ seeds: 1 }, () => {}).then(async () => {
      mock.timers.reset();
      await util.debounce(console.log, 1)('debounced');
      const log = util.throttle(console.log, 1, 100);
      await Promise.all([log('first'), log('throttled')]);
    });`;
  const options = { cwd: root, encoding: 'utf8', input: program };
  expect(execFileSync(process.execPath, options)).toBe('debounced\nfirst\nthrottled\n');
});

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
