/** Work does not start if the voters grant its lock but cannot return its record. */

import { expect, test, vi } from 'vitest';
import { encodeFrame, parseFrame } from '../../../src/peer/codec/frame-codec.ts';
import { NoQuorumError } from '../../../src/peer/index.ts';
import { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { isSettled, meshOfThree, openPeer, voterOptions, World } from '../../support/world.ts';
import { lease } from './job-world.ts';

test('each unanswered read fails three leases after it starts, and frees its lock', async () => {
  const { world, a, b } = await meshOfThree();
  world.network.onSend = ({ from, bytes }) => {
    const parsed = parseFrame(bytes);
    if (from !== 'a' || !parsed.ok) return bytes;
    const messages = parsed.frame.messages.filter(({ type }) => type !== 'read');
    return encodeFrame({ ...parsed.frame, messages });
  };
  const work = vi.fn();
  const first = a.runOnce('first', work).catch((error) => error);
  await world.advance(lease);
  const second = a.runOnce('second', work).catch((error) => error);
  await world.advance(2 * lease - 1);
  expect(await isSettled(world, first)).toBe(false);

  const error = await world.run(first, 2);
  expect(error).toBeInstanceOf(NoQuorumError);
  expect(error.message).toContain('too few voters responded within 30000 ms');
  expect(await isSettled(world, second)).toBe(false);
  expect(await world.run(second, lease)).toBeInstanceOf(NoQuorumError);
  expect(work).not.toHaveBeenCalled();
  expect(await world.run(b.runOnce('first', () => 'of b'))).toBe('of b');
});

test('runOnce suggests an upgrade if most voters store no records', async () => {
  const world = new World();
  const ids = ['a', 'b', 'c'];
  const a = await openPeer(world, voterOptions('a', ids));
  for (const id of ['b', 'c']) {
    const options = resolveOptions({ ...voterOptions(id, ids), logger: false });
    await MeshPeer.open(options, { ...world.runtime(id), versions: { min: 2, max: 2 } });
  }
  await world.run(a.ready(), 2 * lease);
  const work = vi.fn();
  const call = world.run(a.runOnce('x', work));
  await expect(call).rejects.toThrow(NoQuorumError);
  await expect(call).rejects.toThrow('does not store results. Upgrade those voters first');
  expect(work).not.toHaveBeenCalled();
});
