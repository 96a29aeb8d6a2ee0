/** `query({ name })`, which reads only the locks and calls that include the name. */

import { describe, expect, test, vi } from 'vitest';
import { Call } from '../../../src/peer/locks/call.ts';
import type { HeldLock } from '../../../src/peer/locks/held-lock.ts';
import { meshOfThree } from '../../support/world.ts';

describe.each(['local', 'mesh'] as const)('a %s query by name', (scope) => {
  test('does not read the locks and calls for other names', async () => {
    const { world, a } = await meshOfThree();
    const names = Array.from({ length: 100 }, (_, id) => `device:${id}`);
    const locks = await world.run(Promise.all(names.map((name) => a.acquire(name))));
    for (const name of names) a.acquire(name).catch(() => {});
    await world.settle();
    const reads = locks.map((lock) => {
      const { grant } = lock as HeldLock;
      const get = vi.fn().mockReturnValue(grant.resources);
      Object.defineProperty(grant, 'resources', { get });
      return get;
    });
    const callReads = vi.spyOn(Call.prototype, 'resourcesOf');
    const snapshots = await world.run(Promise.all(names.map((name) => a.query({ name, scope }))));
    const count = [callReads, ...reads].reduce((sum, { mock }) => sum + mock.calls.length, 0);
    callReads.mockRestore();
    expect(snapshots).toMatchObject(
      names.map((name) => ({ held: [{ name }], pending: [{ name }] })),
    );
    expect(count).toBeLessThan(10 * names.length);
  });

  test('follows grants, downgrades, withdrawals and releases', async () => {
    const { world, a } = await meshOfThree();
    const modesOf = async (name: string) => {
      await world.settle();
      const { held, pending } = await world.run(a.query({ name, scope }));
      return [held, pending].map((infos) => infos.map(({ mode }) => mode));
    };
    // The second round begins after the peer has been idle.
    for (let round = 0; round < 2; round++) {
      const other = await world.run(a.acquire('other'));
      expect(await modesOf('y')).toEqual([[], []]);
      const both = await world.run(a.acquire(['x', 'y']));
      const any = a.acquireAny(['x', 'y']);
      expect(await modesOf('y')).toEqual([['exclusive'], ['exclusive']]);
      await both.downgrade();
      expect(await modesOf('x')).toEqual([['shared'], ['exclusive']]);
      await both.release();
      const won = await world.run(any);
      expect(await modesOf(won.name)).toEqual([['exclusive'], []]);
      expect(await modesOf(won.name === 'x' ? 'y' : 'x')).toEqual([[], []]);
      await Promise.all([won.release(), other.release()]);
    }
  });
});
