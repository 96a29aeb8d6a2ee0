/** A swarm's request faults hit the writes of a service, even if it mostly reads. */

import assert from 'node:assert/strict';
import http from 'node:http';
import { expect, test } from 'vitest';
import { swarm } from '../../../src/sim/index.ts';
import { resolveSim } from '../../../src/sim/options/resolve-sim.ts';
import { stepsOf } from '../../../src/sim/state/scheduled-faults.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { errorOf } from '../../support/waiting.ts';

const peer = { lease: 1_000 };
const resets = { peer, shrink: false, faults: swarm({ for: 5_000, kinds: [], resets: true }) };

/** Returns a scenario in which node b makes 20 reads before each call of `write`. */
const repeating = (write) => async (sim) => {
  http.createServer((_request, response) => response.end()).listen(8_000);
  await sim.node('b').run(async (process) => {
    while (sim.now < 8_000) {
      for (let i = 0; i < 20; i++) await sim.request(() => {}, 'select 1').catch(() => {});
      await write(process, sim);
      await process.sleep(400);
    }
  });
};

test('a late write is found, shrunk to one pause, named and replayed', async () => {
  const options = { peer, faults: swarm({ for: 5_000, kinds: ['pause'], requests: true }) };
  const scenario = repeating(({ request }, sim) => {
    const deadline = sim.now + peer.lease;
    return request(() => assert(sim.now < deadline, 'late'), `insert into orders ${deadline}`);
  });
  const { at, faults, token } = await errorOf(runSim(options, scenario));
  expect(faults).toEqual([expect.stringContaining('made (insert into orders): b is paused')]);
  await expect(runSim({ ...options, replay: token }, scenario)).rejects.toMatchObject({
    at,
    faults,
  });
});

test('an HTTP write is named by its request line', async () => {
  const post = () => fetch('http://localhost:8000/orders/17', { method: 'POST', body: 'paid' });
  await expect(runSim(resets, repeating(post))).rejects.toThrow('(POST /orders/*)');
});

test('a process gets no reset just after it has called load()', () =>
  runSim({ ...resets, seeds: 3 }, async (sim) => {
    await sim.node('a').run(async ({ load }) => {
      const end = sim.now + 450;
      // Only the built package can load a file, but the call alone starts the grace period.
      await load(new URL('missing.mjs', import.meta.url)).catch(() => {});
      while (sim.now < end) await sim.request(() => {}, 'create table orders');
    });
  }));

test.each([
  [2_000, 1_000, 15],
  [20_000, 1_000, 20],
  [80_000, 1_000, 80],
  [80_000, 4_000, 20],
  [86_400_000, 1_000, 200],
])('a window of %d ms with a lease of %d ms has %d aimed faults', (forMs, lease, count) => {
  const faults = swarm({ for: forMs, requests: true, resets: true });
  const steps = stepsOf(resolveSim({ faults, peer: { lease } }), 1);
  expect(steps.filter(({ when }) => 'afterMs' in when)).toHaveLength(count);
});

test.each([
  ['an unhandled reset', true, undefined],
  ['a failed assertion', false, () => assert.fail('a duplicate')],
])('the report of %s names "resets": %s', async (_name, isNamed, onError) => {
  const scenario = repeating(({ request }) => request(() => {}).catch(onError));
  const { message } = await errorOf(runSim(resets, scenario));
  expect(/remove "resets".*\nFaults:/.test(message)).toBe(isNamed);
});

/** Returns an id without digits, which the simulator cannot tell from a table's name. */
const wordOf = (number) => String(number).replace(/\d/g, (digit) => 'abcdefghij'.charAt(digit));

test.each([
  ['never repeat', (turn) => `PUT /users/${wordOf(turn)}`],
  ['are too many to remember', (turn) => `insert into ${wordOf(turn % 50)}`],
])('resets reach writes that %s', (_name, labelOf) =>
  runSim({ ...resets, seeds: 3 }, async (sim) => {
    let count = 0;
    await sim.node('b').run(async ({ sleep }) => {
      for (let turn = 0; sim.now < 8_000; turn++) {
        await sim.request(() => {}, labelOf(turn)).catch(() => count++);
        await sleep(50);
      }
    });
    expect(count).toBeGreaterThanOrEqual(10);
  }),
);

test('a reset breaks the request that the report names, among concurrent ones', async () => {
  const scenario = repeating(({ request }) =>
    Promise.all([
      request(() => {}, 'insert into a').catch(() => {}),
      request(() => {}, 'select 2'),
    ]),
  );
  const named = [];
  for (let seed = 1; seed <= 20; seed++) {
    const { faults = [] } = await errorOf(
      runSim({ ...resets, seeds: [seed], shrink: true }, scenario),
    );
    named.push(...faults);
  }
  expect(named).not.toEqual([]);
  expect(named.filter((fault) => fault.includes('insert into a'))).toEqual([]);
});
