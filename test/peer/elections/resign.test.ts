/** A leader that steps down as soon as it wins. */

import { describe, expect, test } from 'vitest';
import { untilAborted } from '../../support/waiting.ts';
import { meshOf, onePeer } from '../../support/world.ts';
import { lead } from './elections.ts';

describe('resign() in a change listener', () => {
  test.each(['a', 'm'] as const)(
    'lets the next peer lead, and skips the work on %s',
    async (id) => {
      const mesh = await meshOf(['a', 'b', 'c', 'm']);
      const { world } = mesh;
      const [first, second] = [mesh[id].elect('chief'), mesh.b.elect('chief')];
      let resigned: Promise<void> | undefined;
      first.on('change', (leader) => {
        if (leader?.peer === id) resigned = first.resign();
      });
      const gate = await world.run(mesh.c.acquire('chief'));
      let runs = 0;
      void first.run(() => runs++);
      await world.advance(10);
      void lead(second);
      await world.advance(10);
      await gate.release();
      await world.advance(10);
      expect(resigned).toBeDefined();
      await world.run(resigned);
      expect([second.isLeader, runs]).toEqual([true, 0]);
    },
  );

  test('does not end the term of a different election object on the same peer', async () => {
    const { world, peer } = await onePeer();
    const [leader, rival] = [peer.elect('chief'), peer.elect('chief')];
    rival.on('change', () => void rival.resign());
    void lead(leader);
    void lead(rival);
    await world.advance(10);
    expect([leader.isLeader, rival.isLeader]).toEqual([true, false]);
  });
});

describe('the only candidate', () => {
  test.each(['resign', 'listener'])('backs off if it keeps resigning (%s)', async (how) => {
    const { world, peer } = await onePeer();
    const election = peer.elect('chief');
    const readyAt = world.now + 60_000;
    let terms = 0;
    const isReady = (): boolean => world.now >= readyAt || terms > 100;
    election.on('change', (leader) => {
      if (leader !== null) terms += 1;
      if (how === 'listener' && leader !== null && !isReady()) void election.resign();
    });
    const run = election.run(() => {
      if (isReady()) return 'worked';
      return election.resign();
    });
    expect(await world.run(run, 70_000)).toBe('worked');
    expect(terms).toBeLessThan(25);
  });

  test.each([
    ['twice at once', 2, 0],
    ['once a second', 10, 1_000],
  ])('leads again immediately if it resigns %s', async (_, count, termMs) => {
    const { world, peer } = await onePeer();
    const election = peer.elect('chief');
    void election.run(({ signal }) => untilAborted(signal));
    for (let term = 0; term < count; term++) {
      await world.advance(termMs);
      await world.run(election.resign());
      expect(election.isLeader).toBe(true);
    }
  });

  test('stops during its backoff when the election is closed', async () => {
    const { world, peer } = await onePeer();
    const election = peer.elect('chief');
    const run = election.run(() => election.resign());
    await world.advance(30_000);
    await world.run(election.close());
    await expect(run).rejects.toMatchObject({ name: 'AbortError' });
  });
});

test('the event loop turns between the terms of a slow listener that resigns', async () => {
  const { world, peer } = await onePeer({}, { isPaced: true });
  const election = peer.elect('chief');
  let terms = 0;
  election.on('change', (leader) => {
    if (leader === null || ++terms > 5) return;
    world.stall(1_010);
    void election.resign();
  });
  await world.step();
  const run = election.run(() => 'worked');
  for (let microtasks = 0; microtasks < 200; microtasks++) await null;
  expect(terms).toBeLessThan(4);
  await world.settle();
  expect(await run).toBe('worked');
});
