/** `doctor` on meshes with `discover`, during lasting network faults and during healthy deploys. */

import { describe, expect, test, vi } from 'vitest';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { doctor } from '../../../src/tools/cli/doctor.ts';
import { observePeer } from '../../../src/tools/observer/observe-peer.ts';
import type { MeshReport } from '../../../src/tools/observer/report.ts';
import { findingsOf } from '../../../src/tools/report/findings.ts';
import { addressResultsOf, type Listing } from '../../../src/tools/report/findings-addresses.ts';
import { lease, Service, votersOf } from '../../peer/discovery/mesh-world.ts';
import { summaryOf } from '../../support/doctor/doctor-mesh.ts';
import { observable } from '../../support/observed-mesh.ts';
import { isSettled } from '../../support/world.ts';

const lastingMs = 10 * lease;

class ObservedService extends Service {
  override start(machine: string): Promise<MeshPeer> {
    return super.start(machine, {}, observable);
  }

  async startBatch(machine: string): Promise<void> {
    const starting = this.start(machine);
    this.listed.delete(machine);
    await starting;
  }

  /** Rejects new connections in one direction. */
  block(from: string, ...targets: string[]): void {
    for (const to of targets) this.world.network.link(from, to).refuse();
  }

  async report(peer: MeshPeer): Promise<MeshReport> {
    const report = observePeer(peer).report({ probe: true });
    while (!(await isSettled(this.world, report))) {
      // A peer loads its observer code on the first query, which takes real time.
      await vi.dynamicImportSettled();
      await this.world.advance(50);
    }
    return await report;
  }

  async finds(peer: MeshPeer): Promise<string[]> {
    return findingsOf(await this.report(peer)).map(summaryOf);
  }
}

/** What `--discover` finds if the peers' release does not report lockouts. */
async function findsInOlder(
  service: ObservedService,
  asked: MeshPeer,
  listed: MeshPeer,
): Promise<string[]> {
  const answer = observePeer(listed).own();
  const queried = [{ address: answer.status.discovery?.address ?? '', answer }];
  const listing: Listing = {
    source: 'peers:7400',
    results: addressResultsOf(queried, 'peers:7400'),
  };
  const report = await service.report(asked);
  for (const peer of report.peers) Object.assign(peer.report ?? {}, { lockouts: undefined });
  return findingsOf(report, listing).map(summaryOf);
}

describe('a closed port', () => {
  async function withClosedPorts(...machines: string[]) {
    const service = new ObservedService();
    const [a, b] = await service.form('a', 'b');
    service.block('a', ...machines);
    service.block('b', ...machines);
    return { service, a, b };
  }

  test('is reported if it leaves three instances with one voter', async () => {
    const { service, a, b } = await withClosedPorts('c');
    await service.start('c');
    await service.world.advance(lastingMs);
    expect(votersOf(a)).toEqual(['a1']);
    expect(await service.finds(b)).toEqual(['! one-way c3']);
    expect(findingsOf(await service.report(a))).toMatchObject([
      {
        why: expect.stringContaining('a1 is the only voter'),
        mend: expect.stringContaining('c:7400'),
      },
    ]);
  });

  test('is not reported while its instance starts or drains', async () => {
    const { service, a } = await withClosedPorts('c');
    const c = await service.start('c');
    await service.world.run(c.acquire('x'), lease / 2);
    expect(await service.finds(a)).toEqual([]);
    await service.world.advance(lastingMs);
    void c.close({ drain: 60_000 });
    await service.world.advance(100);
    expect(a.status().members).toContain('c3');
    expect(await service.finds(a)).toEqual([]);
  });

  test('is not reported for a batch program', async () => {
    const { service, a } = await withClosedPorts('c');
    await service.startBatch('c');
    await service.world.advance(lastingMs);
    expect(a.status().members).toContain('c3');
    expect(await service.finds(a)).toEqual([]);
  });

  test('costs at most eight probes, and none unless probes are requested', async () => {
    const { service, a } = await withClosedPorts(...'cdefghijk');
    for (const machine of 'cdefghijk') await service.start(machine);
    await service.world.advance(4 * lease);
    const report = await service.report(a);
    expect(report.memberProbes).toHaveLength(8);
    expect(findingsOf(report)).toMatchObject([{ code: 'one-way' }]);
    expect(await service.world.run(observePeer(a).report(), 1_000)).not.toHaveProperty(
      'memberProbes',
    );
  });
});

describe('an instance without locks', () => {
  test('fails doctor if it cannot open connections, until that is fixed', async () => {
    const service = new ObservedService();
    const [a] = await service.form('a', 'b', 'c');
    service.block('d', 'a', 'b', 'c');
    const d = await service.start('d');
    await service.world.advance(lease);
    expect(await service.finds(a)).toEqual([]);
    expect(await findsInOlder(service, a, d)).toEqual([]);

    await service.world.advance(lastingMs);
    expect(await findsInOlder(service, a, d)).toEqual(['✕ locked-out d4']);
    const report = await service.report(a);
    const { jobs } = observePeer(a);
    const { exitCode, lines } = await service.world.run(
      doctor({ jobs, report: async () => report }),
      1_000,
    );
    expect(exitCode).toBe(1);
    expect(JSON.stringify(lines)).toMatch(/3 of 4 peers.*✕ d4 at d:7400 cannot.*a1, b2 and c3/);
    expect(JSON.stringify(lines)).not.toContain('Every peer can reach');

    service.world.network.mend('d', 'a', 'b', 'c');
    while (!d.health().ready) await service.world.advance(100);
    expect(await service.finds(a)).toEqual([]);
  });

  test.each([
    ['a member', 'cut', 'abc'],
    ['a member', 'silence', 'abc'],
    ['one voter', 'cut', 'abd'],
    ['one voter', 'silence', 'abd'],
  ] as const)(
    'is reported if it reaches only %s (%s), until it exits',
    async (_, fault, others) => {
      const service = new ObservedService();
      const [a] = await service.form('a', 'b', 'c', 'd');
      service.world.network[fault]('e', ...others);
      await service.start('e');
      await service.world.advance(lastingMs);
      expect(await service.finds(a)).toContain('✕ locked-out e5');
      service.crash('e');
      await service.world.advance(6_000);
      expect(await service.finds(a)).not.toContain('✕ locked-out e5');
    },
  );

  test('is not reported if it is a batch program', async () => {
    const service = new ObservedService();
    const [a] = await service.form('a', 'b', 'c', 'd');
    service.world.network.cut('e', 'a', 'b', 'c');
    await service.startBatch('e');
    await service.world.advance(lastingMs);
    expect(await service.finds(a)).toEqual([]);
  });

  test('is not reported if it is old, but has only just lost its quorum', async () => {
    const service = new ObservedService();
    const [a, , , , e] = await service.form('a', 'b', 'c', 'd', 'e');
    await service.world.advance(lastingMs);
    service.world.network.cut('e', 'a', 'b', 'c');
    await service.world.advance(lease);
    expect(e.health().ready).toBe(false);
    expect(await service.finds(a)).toEqual([]);
    expect(await findsInOlder(service, a, e)).toEqual([]);
  });

  test('is not reported if it is old, but the mesh has only just formed', async () => {
    const service = new ObservedService({ discoveryDelay: lastingMs });
    service.block('b', 'a');
    const a = await service.start('a');
    const b = await service.start('b');
    while (!a.health().ready) await service.world.advance(500);
    expect(b.health().ready).toBe(false);
    expect(await service.finds(a)).toEqual([]);
    expect(await findsInOlder(service, a, b)).toEqual([]);
  });
});

test('an unreachable host is reported before and after the only voter crashes', async () => {
  const service = new ObservedService();
  const [a, b] = await service.form('a', 'b', 'c');
  service.world.network.silence('c', 'a', 'b');
  await service.world.advance(lastingMs);
  expect(votersOf(b)).toEqual(['a1']);
  expect(await service.finds(a)).toEqual(['! silent-address']);
  service.crash('a');
  await service.world.advance(lastingMs);
  expect(await service.finds(b)).toEqual(
    expect.arrayContaining(['✕ no-quorum', '✕ silent-address']),
  );
});

test('an address that keeps hanging up is reported, although other peers shut down', async () => {
  const service = new ObservedService();
  const [a, , c] = await service.form('a', 'b', 'c');
  await service.world.run(c.close());
  await service.world.network.join('c').listen((connection) => connection.destroy('Gone'));
  await service.world.advance(5_000);
  expect(await service.finds(a)).toEqual([]);
  for (const machine of 'def') {
    const script = await service.start(machine);
    service.listed.delete(machine);
    await service.world.run(script.ready());
    await service.world.run(script.close());
    await service.world.advance(5_000);
  }
  expect(await service.finds(a)).toEqual(['! silent-address']);
});

test('a rolling restart causes no finding', async () => {
  const service = new ObservedService();
  const peers: MeshPeer[] = [...(await service.form('a', 'b', 'c'))];
  await service.world.advance(lastingMs);
  const watch = async (): Promise<void> => {
    for (let ms = 0; ms < 2 * lease; ms += 250) {
      const ready = peers.find((peer) => peer.health().ready);
      expect(ready && (await service.finds(ready))).toEqual([]);
      await service.world.advance(250);
    }
  };
  for (const machine of 'abc') {
    void peers.shift()?.close();
    await service.world.settle();
    await watch();
    peers.push(await service.start(machine));
    await watch();
  }
});

test('a single voter counts as listed if each function lists only the other peers', async () => {
  const service = new ObservedService({ discover: () => [], listen: { port: 7400 } });
  service.lists.set('a', ['b']).set('b', ['a']);
  const [a] = await service.form('a', 'b');
  await service.world.advance(125_000);
  expect(await service.finds(a)).toEqual([]);
});

test('a long-running batch program gets only a note', async () => {
  const service = new ObservedService();
  const [a] = await service.form('a');
  await service.startBatch('b');
  await service.world.advance(125_000);
  const report = await service.report(a);
  const view = { ...observePeer(a), report: async () => report };
  const { exitCode, lines } = await service.world.run(doctor(view), 1_000);
  expect(exitCode).toBe(0);
  expect(lines).toContainEqual(expect.stringMatching(/^\? Discovery does not list b2/));
});
