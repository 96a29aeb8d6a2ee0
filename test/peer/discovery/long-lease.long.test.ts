/**
 * Checks with real processes what docs/guarantees.md states about a long lease in single-host mode.
 */

import { describe, expect, test } from 'vitest';
import { Machine } from '../../support/machine/machine.ts';
import { formMesh, holdAndQueue, holdOf, kill, Rivals } from '../../support/machine/rivals.ts';
import { until } from '../../support/until.ts';

/** The maximum lease. No test runs that long, so a grant proves that no peer waited for it. */
const hour = 3_600_000;
const workMs = 2_000;

describe.runIf(process.platform === 'linux')('in single-host mode', () => {
  test('synchronous work that outlasts the lease loses its lock', async () => {
    await using machine = new Machine();
    await Rivals.run(machine, workMs / 2, async (rivals) => {
      const all = await Promise.all([rivals.start(), rivals.start()]);
      const [, holder] = all;
      await formMesh(all);
      await holder.child.dispatch('hold', holder.home);
      expect(await holder.child.dispatch('block', workMs)).toEqual([]);
    });
  });

  test.each([
    ['the only voter', 2, 0],
    ['a member', 2, 1],
    ['one of three voters', 3, 1],
  ])('with a long lease, %s keeps its lock while blocked, until killed', async (_, size, at) => {
    await using machine = new Machine();
    await Rivals.run(machine, hour, async (rivals) => {
      const all = await Promise.all(Array.from({ length: size }, () => rivals.start()));
      const holder = all[at] ?? expect.unreachable();
      const waiters = all.filter((rival) => rival !== holder);
      const served = () => waiters.filter((waiter) => holdOf(waiter, holder.home)).length;
      await formMesh(all);
      await holdAndQueue([holder], all);

      expect(await holder.child.dispatch('block', workMs)).toEqual([holder.home]);
      expect(served()).toBe(0);
      // The process could have blocked for much longer.
      const { deadline, grantedAt } = holdOf(holder, holder.home) ?? expect.unreachable();
      expect(deadline - grantedAt).toBeGreaterThan(0.75 * hour);

      await kill([holder]);
      await until('each waiter has had the lock', async () => served() === waiters.length);
    });
  });
});
