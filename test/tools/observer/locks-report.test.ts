/** An older voter does not group semaphores, and lists each claim under each permit. */

import { expect, test, vi } from 'vitest';
import * as voterQueues from '../../../src/tools/observer/voter-queues.ts';
import { answered, observedMesh } from '../../support/observed-mesh.ts';
import { errorOf } from '../../support/waiting.ts';

test('with an older voter, each holder and waiter of a semaphore counts once', async () => {
  const { listQueues } = voterQueues;
  const listAsOlder = vi.fn<typeof listQueues>((parts, selection) => {
    const { queues, totals } = listQueues(parts, { ...selection, semaphores: false });
    return { queues, totals };
  });
  vi.spyOn(voterQueues, 'listQueues').mockImplementation((parts, ...question) => {
    return (parts.options.id === 'c' ? listAsOlder : listQueues)(parts, ...question);
  });
  const { world, a, b, observer } = await observedMesh(['a', 'b', 'c']);
  await world.run(a.acquire('plain'));
  for (let call = 0; call < 3; call++) void errorOf(b.semaphore('smtp', 2).acquire());
  await world.settle();
  expect(await answered(world, observer.locks({ semaphores: true }))).toMatchObject({
    locks: [{ name: 'smtp', holderCount: 2, waiterCount: 1 }, { name: 'plain' }],
    total: 2,
    unanswered: [],
  });
  expect(listAsOlder).toHaveBeenCalled();
});
