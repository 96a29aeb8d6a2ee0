/**
 * Semaphores under faults. The history checker verifies that there are never more holders than
 * permits, and that each slot has at most one holder.
 */

import { expect, test } from 'vitest';
import { checkHistory } from '../../../src/sim/history/check-history.ts';
import { recordPeer } from '../../../src/sim/history/record-peer.ts';
import { HistoryRecorder } from '../../../src/sim/history/recorder.ts';
import { type Sim, swarm } from '../../../src/sim/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const permits = 2;

/** Each instance repeatedly acquires a permit, holds it briefly, and releases or loses it. */
async function takeTurns(sim: Sim, recorder: HistoryRecorder): Promise<void> {
  for (const node of sim.nodes) {
    void node.run(async ({ peer, random, sleep }) => {
      const pool = recordPeer(peer, recorder).semaphore('pool', permits);
      for (;;) {
        await sleep(random() * 50);
        const permit = await pool.acquire({ timeout: 500 }).catch(() => null);
        if (permit === null) continue;
        await sleep(random() * 100);
        await permit.release();
      }
    });
  }
  await sim.sleep(8_000);
}

test('concurrent tryAcquire calls all get a permit while enough permits are free', async () => {
  let grants = 0;
  for (const quorum of ['majority', 'unanimous'] as const) {
    await runSim({ nodes: 5, seeds: 10, network: 'local', peer: { quorum } }, async (sim) => {
      const tries = sim.nodes.map(({ peer }) => peer.semaphore('pool', 8).tryAcquire());
      for (const permit of await Promise.all(tries)) if (permit !== null) grants += 1;
    });
  }
  expect(grants).toBe(2 * 10 * 5);
});

test('a semaphore never has more holders than permits under random faults', async () => {
  let grants = 0;
  let losses = 0;
  let most = 0;
  const kinds = ['partition', 'pause', 'hold', 'half-open', 'reset', 'lag', 'suspend'] as const;
  const faults = swarm({ for: 6_000, kinds: [...kinds] });
  const nodes = ['a', 'b', 'c', 'd', 'e'];
  await runSim({ nodes, seeds: 5, peer: { lease: 500 }, faults }, async (sim) => {
    const recorder = new HistoryRecorder({ now: () => sim.now });
    await takeTurns(sim, recorder);
    const history = recorder.operations;
    expect(checkHistory(history, { model: 'fenced' })).toMatchObject({ verdict: 'ok' });
    const model = `semaphore:${permits}` as const;
    expect(checkHistory(history, { model })).toMatchObject({ verdict: 'ok' });
    const granted = history.filter(({ op, result }) => op === 'acquire' && result === 'ok');
    grants += granted.length;
    losses += history.filter(({ op }) => op === 'lost').length;
    // Confirm that both permits were held concurrently: the history is illegal with only one.
    const { verdict } = checkHistory(history, { model: 'semaphore:1' });
    if (verdict === 'illegal') most += 1;
  });
  expect(grants).toBeGreaterThan(400);
  expect(losses).toBeGreaterThan(0);
  expect(most).toBe(5);
});
