/** A suggestion to restart a holder names its process. */

import { expect, test } from 'vitest';
import { describeChosen } from '../../../src/tools/page/locks.ts';
import { lockRows } from '../../../src/tools/report/lock-rows.ts';
import { observedMesh } from '../../support/observed-mesh.ts';

test('each holder is listed with its PID', async () => {
  const { world, observer, b, c } = await observedMesh(['a', 'b', 'c']);
  await world.run(Promise.all([b, c].map((peer) => peer.acquire('x', { mode: 'shared' }))));
  const [report, locks] = await world.run(Promise.all([observer.report(), observer.locks()]));
  const advice = lockRows(locks).map((row) => describeChosen(row, report, locks).steps[1]);
  const restart = 'If a holder is stuck, restart it. Its lock will be released within 10 s.';
  const { pid } = process;
  expect(advice).toEqual([`${restart} b is process ${pid} and c is process ${pid}.`]);
});
