/** How the CLI and the dashboard describe waits that are normal. */

import { expect, test } from 'vitest';
import { status } from '../../../src/tools/cli/status.ts';
import { observePeer } from '../../../src/tools/observer/index.ts';
import { countAbsent } from '../../../src/tools/report/absences.ts';
import { explainLock } from '../../../src/tools/report/explain-lock.ts';
import { lockCells, lockRows } from '../../../src/tools/report/lock-rows.ts';
import { answered, observable, observedMesh } from '../../support/observed-mesh.ts';
import { untilAborted } from '../../support/waiting.ts';
import { openPeer, voterOptions, World } from '../../support/world.ts';

test('election candidates are shown as candidates, not as waiting calls', async () => {
  const { world, observer, a, b } = await observedMesh(['a', 'b', 'c']);
  for (const peer of [a, b]) {
    void peer.elect('boss').run(({ signal }) => untilAborted(signal));
    await world.settle();
  }
  const [report, locks] = await world.run(Promise.all([observer.report(), observer.locks()]));
  expect(report.peers.map((peer) => peer.report?.counts.waiting)).toEqual([0, 0, 0]);
  const said = lockRows(locks).map((row) => {
    return [lockCells(row, locks.at)[3], explainLock(row, report, locks).who];
  });
  expect(said).toEqual([['1 candidate', expect.stringMatching(/ 1 candidate is waiting\.$/)]]);
});

test('during the first lease, status reports that the voters are recovering', async () => {
  const [world, ids] = [new World(), ['a', 'b', 'c']];
  const open = (id: string) => {
    return openPeer(world, { ...voterOptions(id, ids), members: true }, observable);
  };
  const [a] = await Promise.all([open('a'), open('b'), open('c')]);
  await world.advance(1_000);
  const { exitCode, lines } = await answered(world, status(observePeer(a)));
  const text = expect.stringMatching(
    /a, b and c are recovering after startup, which normally takes up to 10 s.$/,
  );
  expect([exitCode, lines[0]]).toMatchObject([1, { text }]);
  expect(JSON.stringify(lines)).not.toContain('query one of them');
});

test.each([
  { absent: 0, agoMs: 1_000, graceful: true },
  { absent: 1, agoMs: 1_000, graceful: false },
  { absent: 1, agoMs: 60_000, graceful: true },
])('the last response of a departed peer counts as $absent absences: %o', async (row) => {
  const { world, observer } = await observedMesh(['a', 'b', 'c']);
  const mesh = await answered(world, observer.report());
  const [voter] = mesh.peers;
  const address = '10.0.0.9:7400';
  const discovery = { list: [address], addresses: [{ address, result: 'answers', detail: 'x' }] };
  const departures = [{ at: mesh.at - row.agoMs, peer: 'x', graceful: row.graceful }];
  const report = { ...voter.report, departures, status: { ...voter.report.status, discovery } };
  expect(countAbsent({ ...mesh, peers: [{ ...voter, report }] })).toBe(row.absent);
});
