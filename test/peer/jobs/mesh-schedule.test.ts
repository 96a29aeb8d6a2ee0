/** A schedule is disposable. */

import { expect, test, vi } from 'vitest';
import { onePeer } from '../../support/world.ts';

test('with await using, a schedule stops at the end of its block', async () => {
  const { world, peer } = await onePeer();
  const work = vi.fn();
  {
    await using _schedule = peer.schedule('job', '* * * * *', work);
    await world.advance(60_000);
    expect(work).toHaveBeenCalledOnce();
  }
  await world.advance(120_000);
  expect(work).toHaveBeenCalledOnce();
});
