/** A failure report is about the user's code. */

import nodeConsole from 'node:console';
import { expect, test, vi } from 'vitest';
import { formatTrace, readTrace, swarm, traceToHtml } from '../../../src/sim/index.ts';
import { effectsOf } from '../../support/rule-checks/run-checks.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { errorOf } from '../../support/waiting.ts';

async function lateWrite(sim) {
  void sim.node('a').run(async ({ sleep }) => {
    await sim.request(() => sim.log('late write'), 'UPDATE prices');
    for (;;) await sleep(50).then(() => sim.request(() => {}, 'SELECT 1'));
  });
  await sim.at('request made');
  sim.node('a').pause(3_000);
  await sim.sleep(20_000);
  throw new Error('a price was overwritten');
}

test('an early log line is shown with its request and fault, but no protocol events', async () => {
  const { message } = await errorOf(runSim({}, lateWrite));
  expect(message).toMatch(
    /fault ended: .*\n.*a: UPDATE prices \(made 3 s earlier\)\n.*log: late write\n {2}…\n/,
  );
  expect(message).toMatch(/a: SELECT 1\nTo reproduce:/);
});

test('the picture of a saved trace shows requests, and opens at the last fault', async () => {
  let text = '';
  await errorOf(runSim({ trace: (trace) => (text = formatTrace(trace)) }, lateWrite));
  const [, json] = /id="data">(.*)<\/script>/.exec(traceToHtml(readTrace(text)));
  const { events, faults, focus, kinds } = JSON.parse(json);
  const request = events.find(({ kind }) => kinds[kind] === 'request');
  expect(request).toMatchObject({ lane: 0, title: 'UPDATE prices (made 3 s earlier)' });
  expect(faults).toMatchObject([{ to: focus }]);
});

test('shrinking keeps the original failure, even with a shared assertion helper', async () => {
  const check = (isTrue) => {
    if (!isTrue) throw new Error('failed');
  };
  const faults = swarm({ for: 1_000, kinds: ['crash'] });
  const failure = await errorOf(
    runSim({ faults }, async (sim) => {
      await sim.sleep(2_000);
      check(!effectsOf(sim)['processes killed']);
      check(false);
    }),
  );
  expect(failure.faults).toHaveLength(1);
});

test('a replay that passes prints a notice, and resolves', async () => {
  const warn = vi.spyOn(nodeConsole, 'warn').mockImplementation(() => {});
  const { token } = await errorOf(runSim({}, () => Promise.reject(new Error('a bug'))));
  expect(await runSim({ replay: token }, () => {})).toMatchObject({ seeds: 1 });
  expect(warn.mock.calls).toEqual([[expect.stringContaining('release has changed')]]);
});

test.each([0, 1])('after a fault, exit code %d prints as many notices', async (code) => {
  const warn = vi.spyOn(nodeConsole, 'warn').mockImplementation(() => {});
  await runSim({}, async (sim) => {
    sim.node('b').pause(10);
    void sim.node('a').run(() => process.exit(code));
    await sim.sleep(1);
  });
  expect(warn).toHaveBeenCalledTimes(code);
});

test('a report shows who acquired and lost a lock, and the error of a job', async () => {
  const { message } = await errorOf(
    runSim({}, async (sim) => {
      const [a, b] = sim.nodes;
      b.peer.schedule('bill', 5_000, () => Promise.reject(new Error('no such table')));
      await a.peer.acquire('invoice');
      a.pause(20_000);
      await b.peer.acquire('invoice');
      await sim.sleep(20_000);
      throw new Error('no work was done');
    }),
  );
  expect(message).toMatch(/a acquired "invoice".*b acquired "invoice".*a lost "invoice" \(lease/s);
  expect(message).toContain('b: a job or worker threw: no such table');
});

test("a failed cleanup does not hide the scenario's error", async () => {
  const run = runSim({ seeds: 1 }, async () => {
    await using _ = {
      [Symbol.asyncDispose]: () => Promise.reject(new Error('The pool is closed')),
    };
    throw new Error('Billed twice');
  });
  await expect(run).rejects.toThrow('Billed twice; cleanup failed: The pool is closed');
});
