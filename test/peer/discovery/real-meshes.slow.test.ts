/** Meshes with `discover` on real sockets, in threads and in cluster workers. */

import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { eventually, soon } from '../../support/eventually.ts';
import { freePorts } from '../../support/free-ports.ts';
import { peerFilesIn } from '../../support/peer-files.ts';
import {
  expectOneMesh,
  foundedAt,
  listOf,
  onPort,
  startWatched,
} from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { RealWorker } from './real-workers.ts';

/**
 * These tests wait for a lease during a bootstrap over TCP, for a third voter, and after a kill.
 */
const lease = 4_000;

function times<T>(count: number, make: () => T): T[] {
  return Array.from({ length: count }, make);
}

test('peers on ports that the system picks form a mesh with three voters', async () => {
  const ports: number[] = [];
  const all = await Promise.all(
    times(4, () => startWatched({ ...onPort(0, listOf(ports)), lease })),
  );
  ports.push(...all.map(({ peer }) => Number(new URL(peer.url ?? '').port)));
  await expectOneMesh(all);
  await eventually(() => expect(all[0]?.peer.status().voters).toHaveLength(3), soon);
});

test('peers form a mesh over TLS, without a secret', async () => {
  const pem = (file: string): Buffer => readFileSync(`test/support/certificates/${file}.pem`);
  const tls = { cert: pem('cert'), key: pem('key'), ca: pem('cert') };
  const ports = await freePorts(3);
  const own = { lease, secret: undefined, tls };
  const options = ports.map((port) => ({ ...onPort(port, listOf(ports)), ...own }));
  const all = await Promise.all(options.map(startWatched));
  await expectOneMesh(all);
  await eventually(() => expect(all[0]?.peer.status().voters).toHaveLength(3), soon);
});

test.each(['files', 'folder'])('a lock stays held if a cleaner deletes the %s', async (what) => {
  const discover = temporaryFolder();
  const [holder, other] = [await startWatched({ discover }), await startWatched({ discover })];
  await expectOneMesh([holder, other]);
  const lock = await holder.peer.acquire('x');
  const founded = foundedAt(holder);
  const names = peerFilesIn(discover);
  if (what === 'folder') rmSync(discover, { recursive: true });
  else for (const name of names) rmSync(join(discover, name));
  // The new peer sees only its own file at first.
  const late = await startWatched({ discover });
  await expectOneMesh([holder, other, late]);
  expect(await late.peer.tryAcquire('x')).toBeNull();
  expect([lock.held, foundedAt(late)]).toEqual([true, founded]);
  // A member restores its file only once a second (rule 13.13).
  const missing = () => names.filter((name) => !existsSync(join(discover, name)));
  await expect.poll(missing, { timeout: 10_000 }).toEqual([]);
});

test('in single-host mode, a peer with a wrong secret causes no split brain', async () => {
  const discover = temporaryFolder();
  const running = await startWatched({ discover, secret: 'the right secret' });
  const lock = await running.peer.acquire('x');
  const odd = await startWatched({ discover, secret: 'the wrong secret' });
  await eventually(
    () => expect(odd.peer.status().discovery?.waiting?.message).toMatch(/secret/),
    soon,
  );
  await sleep(2_000);
  expect([lock.held, foundedAt(odd)]).toEqual([true, null]);
});

test('20 peers that start together in one directory all get a lock, with no refusals', async () => {
  const discover = temporaryFolder();
  const all = await Promise.all(times(20, () => startWatched({ discover })));
  await Promise.all(all.map(({ peer }) => peer.locks.request(peer.id, () => {})));
  expect(new Set(all.map(foundedAt)).size).toBe(1);
  expect(all.flatMap(({ warnings }) => warnings).filter(({ type }) => type === 'refused')).toEqual(
    [],
  );
  await Promise.all(all.map(({ peer }) => peer.close()));
  expect(peerFilesIn(discover)).toEqual([]);
});

interface Seen {
  readonly id: string;
  readonly voters: readonly string[];
  readonly foundedAt: number | null;
}

test.each(['cluster', 'thread'] as const)('%s: a lock passes on after each kill', async (kind) => {
  const discover = temporaryFolder();
  const workers = times(4, () => new RealWorker(kind, { discover, lease }));
  await Promise.all(workers.map((worker) => worker.next('open')));
  await Promise.all(workers.map((worker) => worker.ask('lock')));
  const seen = await Promise.all(workers.map((worker) => worker.ask<Seen>('status')));
  expect(new Set(seen.map((one) => one.foundedAt)).size).toBe(1);
  let last = 0;
  let holder: RealWorker | undefined;
  for (const worker of workers) {
    let isEarly = false;
    let isKilled = holder === undefined;
    const granted = worker.ask<number>('hold').finally(() => {
      isEarly = !isKilled;
    });
    await sleep(300);
    isKilled = true;
    await holder?.kill();
    const token = await granted;
    expect([isEarly, token > last]).toEqual([false, true]);
    [holder, last] = [worker, token];
  }
  await eventually(() => expect(peerFilesIn(discover)).toHaveLength(1), soon);
  await holder?.ask('close');
  expect(peerFilesIn(discover)).toEqual([]);
});
