/** How the CLI and the dashboard describe waits, absent instances and held locks. */

import { expect, test } from 'vitest';
import { listLocks } from '../../../src/tools/cli/locks.ts';
import { status } from '../../../src/tools/cli/status.ts';
import { observePeer } from '../../../src/tools/observer/index.ts';
import { History } from '../../../src/tools/page/history.ts';
import { describeMesh } from '../../../src/tools/page/overview.ts';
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

const answers = { result: 'answers', detail: 'x' };
const timesOut = { result: 'silent', detail: 'no response', cause: 'timeout' };
const unasked = { result: 'unasked', detail: null };

test.each([
  { absent: 0, who: 'has just shut down', probe: answers, shutDownMs: 1_000 },
  { absent: 0, who: 'reset a link as it shut down', probe: answers, shutDownMs: 900, lostMs: 800 },
  { absent: 0, who: 'has just been listed', probe: unasked },
  { absent: 0, who: 'is joining', probe: answers, lockedOutMs: 1_000 },
  { absent: 1, who: 'cannot join', probe: answers, lockedOutMs: 60_000 },
  { absent: 1, who: 'was lost after its last response', probe: answers, lostMs: 1_000 },
  { absent: 1, who: 'was lost and is being dialed', probe: unasked, lostMs: 1_000 },
  { absent: 1, who: 'times out during a deploy', probe: timesOut, shutDownMs: 1_000 },
])('an instance that $who counts as $absent absences', async (row) => {
  const { world, observer } = await observedMesh(['a', 'b', 'c']);
  const mesh = await answered(world, observer.report());
  const [voter] = mesh.peers;
  const address = '10.0.0.9:7400';
  const discovery = { list: [address], addresses: [{ address, ...row.probe }] };
  const departure = (agoMs: number | undefined, graceful: boolean) => {
    return agoMs ? [{ at: mesh.at - agoMs, peer: 'x', graceful }] : [];
  };
  const departures = [...departure(row.shutDownMs, true), ...departure(row.lostMs, false)];
  const lockouts = row.lockedOutMs ? [{ peer: 'x', address, ms: row.lockedOutMs }] : [];
  const status = { ...voter.report.status, discovery };
  const report = { ...voter.report, departures, lockouts, status };
  expect(countAbsent({ ...mesh, peers: [{ ...voter, report }] })).toBe(row.absent);
});

test('the CLI and the dashboard count a lock that is kept for a vanished holder', async () => {
  const { world, observer, m } = await observedMesh(['a', 'b', 'c', 'm']);
  await world.run(m.acquire('backup'));
  world.network.crash('m');
  await world.settle();
  const { lines } = await answered(world, listLocks(observer, {}));
  expect(lines[0]).toBe('1 lock is held, and 0 calls are waiting.');
  expect(JSON.stringify(lines)).toContain('m (unconfirmed)');
  const [report, locks] = await answered(world, Promise.all([observer.report(), observer.locks()]));
  expect(describeMesh(report, locks, new History()).held).toBe(1);
});
