/** Behavior that is specific to single-host mode or Kubernetes (rules 13.16 to 13.21). */

import { expect, test } from 'vitest';
import { formatTrace, readTrace, type Trace } from '../../../src/sim/index.ts';
import { linesOfEvent } from '../../../src/sim/trace/describe-event.ts';
import { timelineOf } from '../../../src/sim/trace/timeline.ts';
import { checkTrace, runSim } from '../../support/rule-checks/with-rules.ts';
import { failureOf } from '../campaign/failure-of.ts';
import { partition } from '../campaign/firewall.ts';

test.each([
  ['a waiter gets the lock of a killed member within 1 s', 'takeover-member-of-2'],
  ['the survivor of two peers keeps locks of each kind', 'takeover-keeps-each-kind-with-steal'],
  ['the survivor of two peers stays the leader', 'takeover-keeps-leadership'],
  ['the jobs of a survivor run once', 'takeover-keeps-jobs'],
  ['a pod gets a lock within 15 s despite crashed pods', 'kubernetes-beside-crashing-release'],
  ['a pod gets a lock within 22 s after its voter crashes', 'kubernetes-voter-of-2'],
  ['a pod without a podIP gets no vote', 'kubernetes-young-voter-ends'],
  ['votes move off Terminating pods', 'kubernetes-terminating-without-close'],
  ['a slowly restarting voter delays no bootstrap', 'kubernetes-status-boots-slowly'],
  ['a stopped, unresponsive pod blocks no bootstrap', 'kubernetes-status-stopped-and-silent'],
  ['an outdated container status gives a pod no vote', 'kubernetes-status-end-is-late'],
  ['firewalled restarted voters cause no split brain', 'kubernetes-firewall-after-restarts'],
])('%s', async (_, story) => {
  expect(await failureOf(`${story}/1`)).toBe(null);
});

test('a bootstrap waits out a lock renewed by voters that its stale list omitted', async () => {
  const discovery = { source: 'kubernetes', lag: 0 } as const;
  await runSim({ nodes: 1, discovery, peer: { discoveryDelay: 1_000 } }, async (sim) => {
    const { deployment } = sim;
    const first = sim.node(0);
    await sim.until(() => first.peer.health().ready);
    const holder = deployment.add({ boot: 0, lag: 300_000 });
    const holding = holder.run(({ peer }) => peer.acquire('x'));
    // These two are listed, and become voters, just after a lookup of the first voter.
    await sim.sleep(17_640);
    const voters = [0, 1].map(() => deployment.add({ boot: 0, lag: 12_362 }));
    await sim.until(() => deployment.voters.length === 3, { timeout: 60_000 });
    await sim.sleep(5);
    deployment.isolate([first.id], { from: [holder.id] });
    deployment.isolate([first.id], { from: voters.map(({ id }) => id), for: 6_450 });
    for (const { id } of [holder, ...voters]) sim.link(first.id, id).break();
    const next = first.run(({ peer }) => peer.acquire('x'));
    deployment.failAnswers({ for: 1_500 });
    await sim.sleep(6_420);
    for (const voter of voters) voter.crash({ network: 'reset' });
    await next;
    expect((await holding).held).toBe(false);
  });
});

test('a pod that is listed late does not bootstrap while a hidden pod has a mesh', async () => {
  await runSim({ nodes: 1, discovery: { source: 'kubernetes' } }, async (sim) => {
    const { deployment } = sim;
    deployment.kill(sim.node(0).id, { lag: 0 });
    await sim.sleep(5_000);
    const late = deployment.add({ boot: 0, lag: 25_000 });
    const rival = deployment.add({ boot: 5_000, lag: 0 });
    deployment.add({ boot: 5_100, lag: 0 });
    const holders: string[] = [];
    deployment.run(async ({ id, peer, sleep }) => {
      await using _lock = await peer.acquire('x');
      holders.push(id);
      await sleep(100_000);
    });
    await sim.sleep(4_900);
    deployment.isolate([rival.id], { from: [late.id] });
    await sim.sleep(4_000);
    deployment.isolate([rival.id]);
    await sim.sleep(60_000);
    expect(holders).toEqual([rival.id]);
  });
});

test('a lock that is released first after a long pause is not reported as lost', async () => {
  await runSim({ nodes: 3, discovery: { source: 'kubernetes' } }, async (sim) => {
    const node = sim.node(0);
    const done = node.run(async ({ peer, sleep }) => {
      const [first, second] = [await peer.acquire('x'), await peer.acquire('y')];
      await sleep(100);
      await first.release();
      expect([first.signal.aborted, second.signal.aborted]).toEqual([false, true]);
    });
    await sim.sleep(99);
    node.pause(40_000);
    await done;
  });
});

test('a trace with carried-over locks and a takeover is read, replayed and rendered', async () => {
  let text = '';
  const options = { nodes: 2, trace: (events: Trace) => (text = formatTrace(events)) };
  await runSim({ ...options, discovery: { source: 'folder' } }, async (sim) => {
    const { deployment } = sim;
    const [voter = sim.node(0)] = deployment.voters;
    const { peer } = sim.node(1 - voter.index);
    const lock = await peer.acquire('kept');
    await peer.acquire('bounded', { maxHold: 60_000 });
    deployment.kill(voter.id);
    const member = deployment.add({ boot: 1_000 });
    await member.run((process) => process.peer.acquire('taken'));
    await sim.sleep(10);
    deployment.kill(member.id);
    await peer.acquire('taken', { timeout: sim.mesh.lease + 1_000 });
    await lock.release();
  });
  const trace = readTrace(text);
  expect(checkTrace(trace)).toMatchObject({ findings: [], grants: 4, unjudged: [] });
  const { holds } = timelineOf(trace);
  const [before, after] = holds.filter(({ resource }) => resource === 'kept');
  expect(after).toMatchObject({ end: 'released', token: before?.token });
  const lines = trace.flatMap(linesOfEvent).join('\n');
  expect(lines).toMatch(/^carry claim=1 kept token=\d+; claim=2 bounded .* maxHoldUntil=\d+$/m);
  expect(lines).toMatch(/^peer-ended peer=/m);
  expect(lines).toMatch(/^renew exited=\[.+\]/m);
  expect(text).toContain('"isOrphan":true');
});

test.each(['dns', 'kubernetes'] as const)(
  'with %s, a majority that a firewall rejects says why it bootstraps no second mesh',
  async (source) => {
    await runSim({ nodes: 5, discovery: { source } }, async (sim) => {
      const { deployment } = sim;
      await sim.until(() => deployment.voters.length === 3);
      await sim.sleep(2_000);
      const two = deployment.voters.slice(0, 2);
      const others = sim.nodes.filter((node) => !two.includes(node));
      partition(sim, two, 'reject');
      await sim.sleep(102_000);
      expect(others.filter(({ peer }) => peer.health().ready)).toEqual([]);
      const messages = others.map(({ peer }) => peer.status().discovery?.waiting?.message);
      expect(messages).toEqual(Array(3).fill(expect.stringMatching(/timed out.*firewall/)));
      sim.heal();
      await sim.until(() => others.every(({ peer }) => peer.health().ready));
    });
  },
);
