/** Many stealing claims that each wait for an older claim of the same peer (rule 8.8). */

import { expect, test, vi } from 'vitest';
import { hasOthersAhead } from '../../../src/protocol/coordinator/round.ts';
import { meshOfThree } from '../../support/world.ts';

vi.mock('../../../src/protocol/coordinator/round.ts', { spy: true });

test('a stealing claim is not checked again for events that concern other names', async () => {
  const { world, a } = await meshOfThree({ allowSteal: true });
  const names = Array.from({ length: 100 }, (_, id) => `device:${id}`);
  const checks = vi.mocked(hasOthersAhead).mockClear();
  const first = Promise.all(names.map((name) => a.acquire(name)));
  const stolen = Promise.all(names.map((name) => a.acquire(name, { steal: true })));
  expect(await world.run(stolen)).toMatchObject(names.map(() => ({ held: true })));
  expect(await first).toMatchObject(names.map(() => ({ held: false })));
  expect(checks.mock.calls.length).toBeLessThan(10 * names.length);
});
