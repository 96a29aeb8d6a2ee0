/** The warning about a worker or leader that does not stay running. */

import { expect, test } from 'vitest';
import { untilAborted, warningsOf } from '../../support/waiting.ts';
import { onePeer } from '../../support/world.ts';

async function watched() {
  const { world, peer } = await onePeer();
  const all = warningsOf(peer);
  const sleep = (ms) => new Promise((resolve) => world.runtime('timer').setTimer(ms, resolve));
  return { world, peer, sleep, warnings: () => all.filter(({ type }) => type === 'early-return') };
}

test.each([0, 3_000])('a worker that keeps returning after %i ms is reported once', async (ms) => {
  const { world, peer, sleep, warnings } = await watched();
  peer.singleton('queue', () => sleep(ms), { per: 'always' });
  await world.advance(300_000);
  const message = expect.stringMatching(/singleton "queue" keeps returning .* To keep it running/);
  expect(warnings()).toEqual([{ type: 'early-return', job: 'queue', message }]);
});

test('a leader that keeps returning is reported, even with a new election each time', async () => {
  const { world, peer, warnings } = await watched();
  const counts = [];
  for (let term = 0; term < 7; term++) {
    await world.run(peer.elect('chief').run(() => {}));
    counts.push(warnings().length);
  }
  expect(counts).toEqual([0, 0, 1, 1, 1, 1, 1]);
});

test('a worker that works for a while, or throws, is not reported', async () => {
  const { world, peer, sleep, warnings } = await watched();
  peer.singleton('batches', () => sleep(6_000), { per: 'always' });
  peer.singleton('broken', () => Promise.reject(new Error('down')), { per: 'always' });
  await world.advance(120_000);
  expect(warnings()).toEqual([]);
});

test('a leader that resigns, or does a brief task now and then, is not reported', async () => {
  const { world, peer, warnings } = await watched();
  const election = peer.elect('chief');
  void election.run(({ signal }) => untilAborted(signal));
  for (let term = 0; term < 5; term++) await world.run(election.resign(), 10);
  for (let term = 0; term < 5; term++)
    await world.run(
      peer.elect('tidy').run(() => {}),
      61_000,
    );
  expect(warnings()).toEqual([]);
});
