/** `HandoffTimer` sees each grant, and keeps only the newest names. */

import { expect, test } from 'vitest';
import type { Trace } from '../../../src/sim/index.ts';
import { HandoffTimer } from '../../../src/tools/metrics/handoff-timer.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const claimOn = (name: string) => {
  return { resources: [{ name, mode: 'exclusive' as const }], askedAt: 0 };
};

/** The samples from five handoffs of one lock, with `names` new names granted during each hold. */
function samplesAmong(names: number): number[] {
  const samples: number[] = [];
  const handOvers = new HandoffTimer((ms) => samples.push(ms));
  for (let token = 1; token <= 6; token++) {
    const now = 10 * token;
    handOvers.onGrant(claimOn('hot'), token, now);
    for (let at = 0; at < names; at++) handOvers.onGrant(claimOn(`${token} ${at}`), token, now);
    handOvers.onRelease(claimOn('hot'), token, now + 7);
  }
  return samples;
}

test('a hot lock loses no samples during a stream of new names', () => {
  expect(samplesAmong(4_000)).toEqual([3, 3, 3, 3, 3]);
});

test('a name is forgotten after 10,000 others', () => {
  expect(samplesAmong(10_000)).toEqual([]);
});

test.each(['b', 'c'])('%s sees a grant, whether it votes first or last', async (id) => {
  let trace: Trace = [];
  let token = 0;
  await runSim({ trace: (recorded) => (trace = recorded) }, async (sim) => {
    const lock = await sim.node('a').peer.acquire('hot');
    token = lock.token;
    await sim.sleep(100);
    await lock.release();
    await sim.sleep(100);
  });
  const samples: number[] = [];
  const handOvers = new HandoffTimer((ms) => samples.push(ms));
  for (const event of trace) {
    if (event.type === 'step' && event.peer === id) handOvers.onInput(event.input, 7);
  }
  handOvers.onGrant(claimOn('hot'), token + 1, 10);
  expect(samples).toEqual([3]);
});
