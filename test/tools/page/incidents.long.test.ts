/** Which crashes and shutdowns the dashboard shows, and for how long, on a manual clock. */

import { expect, test } from 'vitest';
import { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import type { Exit } from '../../../src/peer/runtime/process-exit.ts';
import type { MeshReport } from '../../../src/tools/observer/report.ts';
import { History } from '../../../src/tools/page/history.ts';
import { describeMesh } from '../../../src/tools/page/overview.ts';
import { answered, observedMesh } from '../../support/observed-mesh.ts';
import { voterOptions } from '../../support/world.ts';

const lease = 120_000;
const calm = { health: 'good', crashes: null, incidents: [] };
const crashed = {
  health: 'warning',
  crashes: expect.stringMatching(/^m crashed or lost its connection at \d\d:\d\d:\d\d\.$/),
  incidents: [{ text: 'm crashed or lost its connection.' }],
};

async function startMesh() {
  const mesh = await observedMesh(['a', 'b', 'c', 'm'], { lease });
  const { observer, world } = mesh;
  async function look(change = (report: MeshReport) => report) {
    await world.settle();
    const report = change(await answered(world, observer.report()));
    return describeMesh(report, await answered(world, observer.locks()), new History());
  }
  const exitHooks = new Map<string, (exit: Exit) => void>();
  async function startMember(id: string) {
    const options = { ...voterOptions(id, ['a', 'b', 'c']), listen: undefined, members: true };
    const runtime = world.runtime(id, { isObservable: true });
    runtime.atExit = (hook) => {
      exitHooks.set(id, hook);
      return () => {};
    };
    const member = await MeshPeer.open(
      resolveOptions({ ...options, lease, logger: false }),
      runtime,
    );
    await world.run(member.ready());
    return member;
  }
  async function exit(id: string, code: number) {
    exitHooks.get(id)?.({ code, isIdle: false, leavesWork: false });
    await world.settle();
    world.network.crash(id);
  }
  return { ...mesh, exit, look, startMember };
}

test('a crash is at the top for ten minutes, and stays in the list after that', async () => {
  const { look, world } = await startMesh();
  world.network.cut('m', 'a', 'b', 'c');
  expect(await look()).toMatchObject(crashed);
  await world.advance(10 * 60_000);
  expect(await look()).toMatchObject(crashed);
  await world.advance(1_000);
  expect(await look()).toMatchObject({ ...calm, incidents: crashed.incidents });
});

test('an unresponsive member is shown as crashed until it reconnects', async () => {
  const { look, world } = await startMesh();
  world.network.silence('m', 'a', 'b', 'c');
  await world.advance(2 * lease);
  expect(await look()).toMatchObject({ crashes: crashed.crashes });
  world.network.mend('m', 'a', 'b', 'c');
  await world.advance(lease);
  expect(await look()).toMatchObject({ health: 'good', crashes: null });
});

test('a member that is replaced and then shuts down leaves no sign', async () => {
  const { look, startMember, world } = await startMesh();
  world.network.crash('m');
  await world.advance(1_000);
  const successor = await startMember('m');
  expect(await look()).toMatchObject(calm);
  await world.run(successor.close());
  expect(await look()).toMatchObject(calm);
});

test('many graceful shutdowns do not hide a crash', async () => {
  const { look, startMember, world } = await startMesh();
  world.network.crash('m');
  for (let count = 0; count < 40; count++) {
    const member = await startMember(`web-${count}`);
    await world.run(member.close());
  }
  expect(await look()).toMatchObject(crashed);
});

test('a member that shuts down while it is being queried leaves no sign', async () => {
  const { m, observer, world } = await startMesh();
  world.network.silence('m', 'a');
  const reporting = observer.report();
  await world.settle();
  const closing = m.close();
  await world.settle();
  world.network.mend('m', 'a');
  await world.run(closing);
  await world.advance(2_000);
  const [report, locks] = await world.run(Promise.all([reporting, observer.locks()]));
  expect(describeMesh(report, locks, new History())).toMatchObject({ ...calm, faults: [] });
});

test.each(['a', 'b'])('a new member that cannot reach %s is a fault only later', async (voter) => {
  const { look, startMember, world } = await startMesh();
  world.network.silence('web', voter);
  await startMember('web');
  const looksWell = async () => {
    const { faults, members } = await look();
    return faults.length === 0 && members.every(({ health }) => health === 'good');
  };
  expect(await looksWell()).toBe(true);
  await world.advance(5_000);
  expect(await looksWell()).toBe(false);
});

test.each([
  [100, false],
  [5_000, true],
])("after %i ms, a new voter's first dial is a fault: %s", async (ms, isFault) => {
  const { look } = await startMesh();
  const { faults, voters } = await look((report) => {
    const { links } = report.peers.find(({ id }) => id === 'b').report;
    const dial = { state: 'connecting', code: 'connecting', since: report.at - ms };
    Object.assign(
      links.find(({ peer }) => peer === 'c'),
      dial,
    );
    return report;
  });
  expect(faults).toHaveLength(isFault ? 1 : 0);
  expect(voters.flatMap(({ failedLinks }) => failedLinks)).toEqual(isFault ? ['c'] : []);
});

test.each([
  { code: null, ms: 100, others: 'voting', shown: 'votes' },
  { code: 'connecting', ms: 100, others: 'voting', shown: 'votes' },
  { code: 'connecting', ms: 5_000, others: 'voting', shown: 'unreachable' },
  { code: 'connecting', ms: 100, others: 'unreachable', shown: 'unreachable' },
  { code: 'closed', ms: 100, others: 'voting', shown: 'unreachable' },
])('a new voter that is not linked yet: %o', async ({ code, ms, others, shown }) => {
  const { look } = await startMesh();
  const { voters } = await look((report) => {
    const since = report.at - ms;
    for (const { id, report: own } of report.peers) {
      const state = id === report.from ? 'unreachable' : others;
      Object.assign(own.status.voters[2], { since, state });
      if (id === report.from)
        Object.assign(
          own.links.find(({ peer }) => peer === 'c'),
          { code },
        );
    }
    return report;
  });
  expect(voters[2]).toMatchObject({ id: 'c', state: shown });
});

test('a member that shuts down and returns is a fault if it cannot reach a voter', async () => {
  const { look, m, startMember, world } = await startMesh();
  await world.run(m.close());
  await world.advance(1_000);
  world.network.silence('m', 'a');
  await startMember('m');
  await world.advance(5_000);
  expect(await look()).toMatchObject({ members: [{ id: 'm', health: 'bad' }] });
});

test('one voter that reports departures is enough to show a crash', async () => {
  const { look, world } = await startMesh();
  world.network.crash('m');
  const overview = await look((mesh) => {
    const peers = mesh.peers.map((peer) => {
      if (peer.id === 'c' || peer.report === null) return peer;
      return { ...peer, report: { ...peer.report, departures: [] } };
    });
    return { ...mesh, peers };
  });
  expect(overview).toMatchObject(crashed);
});

test.each([
  { code: 0, holdsLock: false, health: 'good' },
  { code: 0, holdsLock: true, health: 'warning' },
  { code: 1, holdsLock: false, health: 'warning' },
])(
  'the health is $health after a member exits with code $code (holds a lock: $holdsLock)',
  async ({ code, health, holdsLock }) => {
    const { exit, look, startMember, world } = await startMesh();
    const script = await startMember('script');
    const lock = await world.run(script.acquire('backup'));
    if (!holdsLock) await world.run(lock.release());
    await exit('script', code);
    expect(await look()).toMatchObject({ health });
  },
);
