/** The metrics count what happens to a peer. The clock is manual, so the durations are exact. */

import { Registry } from 'prom-client';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { PeerOptions } from '../../../src/peer/index.ts';
import { nodeTimers } from '../../../src/peer/runtime/node-timers.ts';
import { RecordTable } from '../../../src/protocol/records/record-table.ts';
import { HistoryRecorder, recordPeer } from '../../../src/sim/index.ts';
import { registerMetrics } from '../../../src/tools/metrics/index.ts';
import { textOf } from '../../support/sources.ts';
import { errorOf, gate, untilAborted, warningsOf } from '../../support/waiting.ts';
import { meshOf, onePeer, openPeer, voterOptions } from '../../support/world.ts';

async function measuredMesh(options: PeerOptions = {}) {
  const mesh = await meshOf(['a', 'b', 'c', 'm'], options);
  const registry = new Registry();
  for (const peer of mesh.peers) registerMetrics(peer, registry);
  onTestFinished(async () => {
    await mesh.world.run(Promise.all(mesh.peers.map((peer) => peer.close())), 5_000);
  });
  return { ...mesh, registry, of: (id: string) => scrape(registry, id) };
}

/** The values of a peer, by keys such as `grants_total` and `losses_total lease`. */
async function scrape(registry: Registry, id: string): Promise<Record<string, number>> {
  const line = `^lockmesh_(\\w+){mesh="lockmesh",peer="${id}"(?:,\\w+="(.*)")?} (.*)$`;
  const lines = [...(await registry.metrics()).matchAll(new RegExp(line, 'gm'))];
  return Object.fromEntries(
    lines.map(([, name, label, value]) => [label ? `${name} ${label}` : name, Number(value)]),
  );
}

test('metrics follow a lock from its holder to a waiter, and never include its name', async () => {
  const { world, a, m, of, registry } = await measuredMesh();
  const lock = await world.run(a.acquire('invoice'));
  await world.advance(1_000);
  const next = m.acquire('invoice');
  await world.advance(2_000);
  expect(await of('a')).toMatchObject({ calls_waiting: 0, grants_total: 1, locks_held: 1 });
  expect(await of('m')).toMatchObject({ calls_waiting: 1, longest_wait_seconds: 2 });
  expect(await registry.metrics()).not.toContain('invoice');

  void lock.release();
  world.stall(250);
  await world.run(next);
  expect(await of('a')).toMatchObject({
    handover_duration_seconds_sum: 0.25,
    hold_duration_seconds_sum: 3,
    locks_held: 0,
  });
  expect(await of('m')).toMatchObject({ acquire_duration_seconds_sum: 2.25, calls_waiting: 0 });
});

test('the handoff duration includes neither hold time nor idle time', async () => {
  const { world, a, b, m, of } = await measuredMesh();
  let lock = await world.run(m.acquire('x'));
  for (const peer of [a, m, b, a]) {
    const next = peer.acquire('x');
    await world.advance(1_000);
    await world.run(lock.release());
    lock = await world.run(next);
  }
  await world.run(lock.release(), 1_000);
  await world.run(b.acquire('x'));
  for (const [id, count] of Object.entries({ a: 4, b: 4, c: 4, m: 0 })) {
    expect(await of(id)).toMatchObject({
      handover_duration_seconds_count: count,
      handover_duration_seconds_sum: 0,
    });
  }
});

test('each failed call is counted once, by its reason', async () => {
  const { world, a, b, of } = await measuredMesh();
  await world.run(b.acquire(['x', 'y']));
  const expired = AbortSignal.abort(new DOMException('late', 'TimeoutError'));
  const calls = [
    a.tryAcquire('x'),
    a.acquireAny(['x', 'y'], { timeout: 100 }),
    a.acquire('x', { signal: expired }),
    a.acquire('x', { signal: AbortSignal.abort() }),
  ];
  await world.run(Promise.allSettled(calls), 200);
  expect(await of('a')).toMatchObject({
    acquire_duration_seconds_count: 0,
    'failures_total aborted': 1,
    'failures_total busy': 1,
    'failures_total no-quorum': 0,
    'failures_total timeout': 2,
  });
});

test('each call that waits for a semaphore is counted once', async () => {
  const { world, a, of } = await measuredMesh();
  const semaphore = a.semaphore('s', 1);
  const permit = await world.run(semaphore.acquire());
  const served = Array.from({ length: 6 }, () => semaphore.request(() => {}));
  await world.run(errorOf(semaphore.acquire({ timeout: 100 })), 1_000);
  expect(await of('a')).toMatchObject({ calls_waiting: 6, 'failures_total timeout': 1 });
  await world.run(Promise.all([permit.release(), ...served]));
  expect(await of('a')).toMatchObject({
    acquire_duration_seconds_count: 7,
    acquire_duration_seconds_sum: 6,
    grants_total: 7,
  });
});

test('a permit that no call takes counts as neither a grant nor a hold', async () => {
  const { world, a, b, of } = await measuredMesh();
  const held = await world.run(Promise.all([1, 2, 3].map(() => b.semaphore('s', 3).acquire())));
  // A claim has the `maxHold` of the call that caused it, so it cannot serve the second call.
  const stop = new AbortController();
  void errorOf(a.semaphore('s', 3).acquire({ maxHold: 60_000, signal: stop.signal }));
  const served = a.semaphore('s', 3).request(() => {});
  await world.advance(2_000);
  expect(await of('a')).toMatchObject({ calls_waiting: 2, longest_wait_seconds: 2 });
  stop.abort();
  await world.run(Promise.all([held[0]?.release(), served]));
  expect(await of('a')).toMatchObject({ grants_total: 1, hold_duration_seconds_count: 1 });
});

test('a candidate for leader does not count as a waiting call', async () => {
  const { world, a, b, of } = await measuredMesh();
  await world.run(b.acquire(['election', 'singleton']));
  void errorOf(a.elect('election').run(({ signal }) => untilAborted(signal)));
  a.singleton('singleton', ({ signal }) => untilAborted(signal), { per: 'always' });
  await world.advance(1_000);
  expect(a.status().pending).toBe(2);
  expect(await of('a')).toMatchObject({ calls_waiting: 0, longest_wait_seconds: 0 });
});

test("a job's wait for a permit is not the longest wait, unlike other nested waits", async () => {
  const { world, a, b, c, m, of } = await measuredMesh();
  const held = await world.run(Promise.all([m.semaphore('s', 1).acquire(), m.acquire('x')]));
  const request = (peer) => (run) =>
    peer.semaphore('s', 1).request(() => {}, { signal: run.signal });
  void a.schedule('digest', '0 3 1 6 *', request(a)).run();
  b.singleton('worker', request(b), { per: 'always' });
  void c.schedule('report', '0 3 1 6 *', () => c.withLock('x', () => {})).run();
  await world.advance(2_000);
  expect(await of('a')).toMatchObject({ calls_waiting: 1, longest_wait_seconds: 0 });
  for (const id of 'bc') expect((await of(id)).longest_wait_seconds).toBeGreaterThan(1);
  for (const lock of held) void lock.release();
});

test('jobs that wait for the work of runOnce count as waiting, and not as failed', async () => {
  const { world, a, of } = await measuredMesh();
  const { open, opened } = gate();
  const jobs = [...'xyz'].map((job) => {
    return a.schedule(job, '0 3 1 6 *', () => a.runOnce('token', () => opened)).run();
  });
  await world.advance(2_000);
  expect(await of('a')).toMatchObject({ calls_waiting: 2, longest_wait_seconds: 2 });
  open();
  await world.run(Promise.all(jobs));
  expect(await of('a')).toMatchObject({ calls_waiting: 0, 'failures_total busy': 0 });
});

test('metrics show losses by reason, and a missing quorum', async () => {
  const { world, a, b, c, of } = await measuredMesh({ allowSteal: true });
  await world.run(Promise.all([a.acquire('x'), a.acquire('y'), a.acquire('z', { maxHold: 100 })]));
  const stolen = await world.run(b.acquire('y', { steal: true }), 200);
  expect(await of('a')).toMatchObject({ links: 3, ready: 1, voters_needed: 2, voters_voting: 3 });
  await world.run(Promise.all([stolen.release(), b.close(), c.close()]));
  await world.run(errorOf(a.acquire('w')), 11_000);
  expect(await of('a')).toMatchObject({
    'failures_total no-quorum': 1,
    hold_duration_seconds_count: 3,
    links: 1,
    'losses_total lease': 1,
    'losses_total max-hold': 1,
    'losses_total restarted': 0,
    'losses_total stolen': 1,
    ready: 0,
    'voter_voting b': 0,
    voters_voting: 1,
  });
});

test('each voter reports the last run of a job, even after its peer has closed', async () => {
  const { world, m, of, registry } = await measuredMesh();
  const work = () => new Promise<void>((done) => world.runtime('x').setTimer(2_000, done));
  const report = m.singleton('report\n', work, { per: 1_000 });
  const running = report();
  await world.advance(1_000);
  await world.run(report());
  expect(await registry.metrics()).toContain('ran_on="m",outcome="running"} 1');
  await world.run(running, 9_000);
  const startedAt = Math.floor(world.wallAtZero + world.now) / 1_000;
  await world.run(report(), 2_000);
  await world.run(m.runOnce('token', () => 'private', { keep: 60_000 }));
  const { 'job_fires_total succeeded': succeeded, jobs, ...others } = await of('m');
  expect([succeeded, jobs]).toEqual([2, undefined]);
  expect(others).toMatchObject({ 'job_fires_total overlap': 1, 'job_fires_total failed': 0 });
  await world.run(m.close());

  const metrics = await registry.metrics();
  const labels = String.raw`{mesh="lockmesh",peer="b",job_name="report\\x0a"`;
  expect(metrics.match(/(?<=^lockmesh_job_)(last|interval).*peer="b".*/gm)).toEqual([
    `last_start_timestamp_seconds${labels}} ${startedAt}`,
    `last_duration_seconds${labels}} 2`,
    `interval_seconds${labels}} 9`,
    `last_run_info${labels},ran_on="m",outcome="succeeded"} 1`,
  ]);
  expect(metrics).not.toMatch(/private|token/);
});

test('a scrape lists the records once', async () => {
  const { world, peer } = await onePeer();
  const registry = new Registry();
  registerMetrics(peer, registry);
  await world.run(peer.runOnce('result', () => 1, { keep: 60_000 }));
  const names = vi.spyOn(RecordTable.prototype, 'names');
  await world.run(registry.metrics());
  expect(names).toHaveBeenCalledTimes(1);
  await world.run(peer.close());
});

test('a peer that was closed on purpose reports no voter as missing', async () => {
  const { world, a, m, of } = await measuredMesh();
  await world.run(a.acquire('x'));
  const closed = Promise.all([a.close({ drain: 5_000 }), m.close()]);
  await world.advance(1_000);
  expect(await of('a')).toMatchObject({ ready: 0, voters_voting: 3 });
  await world.run(closed, 5_000);
  for (const id of ['a', 'm']) {
    const values = await of(id);
    expect(values).toMatchObject({ ready: 0 });
    expect(Object.keys(values).filter((key) => key.includes('voting'))).toEqual([]);
  }
  expect(await of('b')).toMatchObject({ 'voter_voting a': 0, voters_voting: 2 });
});

test('a peer closed by a fatal error reports no quorum, even after close()', async () => {
  const onStep = (_core: unknown, { input }: { input: { type: string } }): void => {
    if (input.type === 'acquire') throw new Error('a bug');
  };
  const { world, peer } = await onePeer({}, { watcher: { onStep } });
  const registry = new Registry();
  registerMetrics(peer, registry);
  await expect(peer.acquire('x')).rejects.toMatchObject({ code: 'ERR_INTERNAL' });
  await world.run(peer.close());
  expect(await scrape(registry, 'local')).toMatchObject({ voters_needed: 1, voters_voting: 0 });
});

test('a recorded peer has the same metrics as the real peer', async () => {
  const { world, peer } = await onePeer();
  const recorded = recordPeer(peer, new HistoryRecorder({ now: () => 0 }));
  const registry = new Registry();
  registerMetrics(recorded, registry);
  await world.run(Promise.all([recorded.acquire('x'), peer.acquire('y')]));
  expect(await scrape(registry, 'local')).toMatchObject({ grants_total: 2, locks_held: 2 });
  expect(() => registerMetrics(peer, registry)).toThrow('is already registered');
  await world.run(peer.close());
});

test('every refusal is counted, including those without a warning', async () => {
  const { world, a, of } = await measuredMesh({ secret: 'the right secret' });
  const warnings = warningsOf(a);
  expect(await of('a')).toMatchObject({ 'refusals_total secret': 0 });
  const member = { ...voterOptions('n', ['a', 'b', 'c']), listen: undefined, members: true };
  await openPeer(world, { ...member, secret: 'a wrong secret' });
  await world.advance(20_000);
  expect(warnings).toHaveLength(1);
  expect((await of('a'))['refusals_total secret']).toBeGreaterThan(1);
});

test('the event loop delay is sampled until the peer closes', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  vi.spyOn(nodeTimers, 'setInterval').mockImplementation(setInterval);
  vi.spyOn(nodeTimers, 'clearInterval').mockImplementation(clearInterval);
  onTestFinished(() => void vi.restoreAllMocks().useRealTimers());
  const { world, peer } = await onePeer();
  const registry = new Registry();
  registerMetrics(peer, registry);
  world.stall(3_100);
  vi.advanceTimersToNextTimer();
  expect(await scrape(registry, 'local')).toMatchObject({ event_loop_delay_seconds_sum: 3 });
  await world.run(peer.close());
  expect(vi.getTimerCount()).toBe(0);
});

test('registerMetrics() rejects invalid arguments and duplicate open peers', async () => {
  const [{ peer }, { peer: twin }] = [await onePeer(), await onePeer()];
  const registry = new Registry();
  expect(() => registerMetrics({} as never, registry)).toThrow('await createPeer()');
  expect(() => registerMetrics(peer, undefined as never)).toThrow('a Registry from prom-client or');
  registerMetrics(peer, registry);
  expect(() => registerMetrics(peer, new Registry())).toThrow('is already registered');
  expect(() => registerMetrics(twin, registry)).toThrow(
    'already contains peer local in mesh lockmesh',
  );
  await peer.close();
  expect(() => registerMetrics(peer, registry)).toThrow('is closed');
  expect(await scrape(registry, 'local')).toMatchObject({ ready: 0 });
  registerMetrics(twin, registry);
  expect(await scrape(registry, 'local')).toMatchObject({ ready: 1 });
  await twin.close();
});

test('docs/api/metrics.md has a row for every metric', async () => {
  const { registry } = await measuredMesh();
  const rows = textOf('docs/api/metrics.md').match(/(?<=^\| `)\w+/gm);
  expect(rows).toEqual(registry.getMetricsAsArray().map(({ name }) => name));
});

test('a comment explains every alert', () => {
  const rules = textOf('examples/monitoring/alerts.yaml');
  const explained = rules.match(/(?<=# .+\n +- alert: )\w+/g) ?? [];
  expect(explained).toEqual(rules.match(/(?<=alert: )\w+/g));
});
