/** When messages are sent before the end of their event loop turn. */

import { describe, expect, test } from 'vitest';
import type { LeaderTerm } from '../../../src/peer/api/election.ts';
import { untilAborted } from '../../support/waiting.ts';
import { framesFrom, openPeer, voterOptions, World } from '../../support/world.ts';

const ids = ['a', 'b', 'c'];

async function quietMesh({ isTls = false } = {}) {
  const world = new World();
  world.network.dials.isTls = isTls;
  const open = (id: string) => openPeer(world, voterOptions(id, ids));
  const [a] = await Promise.all([open('a'), open('b'), open('c')]);
  await world.run(a.ready());
  await world.advance(1);
  const frames = framesFrom(world, 'a');
  const sent = () => frames.splice(0).map(({ to, messages }) => `${to}: ${messages.at(-1)?.type}`);
  return { world, a, sent };
}

describe('a peer with one call at a time', () => {
  test('sends its claim and its release within the call', async () => {
    const { world, a, sent } = await quietMesh();
    const asked = a.acquire('x');
    expect(sent()).toEqual(['b: prepare', 'c: prepare']);
    const lock = await world.run(asked);
    await world.advance(1);
    sent();
    void lock.release();
    expect(sent()).toEqual(['b: release', 'c: release']);
  });

  test('defers its messages after a turn with several calls', async () => {
    const { world, a, sent } = await quietMesh();
    const locks = await world.run(Promise.all([a.acquire('x'), a.acquire('y')]));
    sent();
    const released = Promise.all(locks.map((lock) => lock.release()));
    expect(sent()).toEqual([]);
    await world.run(released);
    expect(sent()).toEqual(['b: release', 'c: release']);
  });

  test('sends nothing within a call over TLS', async () => {
    const { world, a, sent } = await quietMesh({ isTls: true });
    const asked = a.acquire('x');
    expect(sent()).toEqual([]);
    expect((await world.run(asked)).held).toBe(true);
  });

  test("aborts a leader's signal before its release is sent", async () => {
    const { world, a, sent } = await quietMesh();
    const order: string[] = [];
    const work = async ({ signal }: LeaderTerm) => {
      await untilAborted(signal);
      order.push(...sent(), 'abort');
    };
    const worker = a.singleton('job', work, { per: 'always' });
    await world.advance(10);
    sent();
    await world.run(worker.stop().then(() => order.push(...sent(), 'released')));
    expect(order).toEqual(['abort', 'b: release', 'c: release', 'released']);
  });
});
