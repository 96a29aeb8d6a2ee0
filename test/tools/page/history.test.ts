/** The dashboard derives handoffs and the grant rate by comparing two snapshots of the mesh. */

import { expect, test } from 'vitest';
import { History } from '../../../src/tools/page/history.ts';
import { answered, observedMesh } from '../../support/observed-mesh.ts';

test.each([
  [2_000, [1.5], [{ name: 'moved', from: 'b', to: 'c' }]],
  [31_000, [], []],
])('a second snapshot after %i ms yields the rates %j', async (gapMs, rates, handoffs) => {
  const { world, a, b, c, observer } = await observedMesh(['a', 'b', 'c']);
  const history = new History();
  async function look(): Promise<void> {
    history.add(await answered(world, observer.report()), await answered(world, observer.locks()));
  }
  const moved = await world.run(b.acquire('moved'));
  await world.run(b.acquire('kept'));
  await look();
  await world.run(moved.release());
  await world.run(Promise.all([c.acquire('moved'), c.acquire('new'), a.acquire('other')]));
  await world.advance(gapMs);
  await look();
  expect(history).toMatchObject({ rates, handoffs });
});
