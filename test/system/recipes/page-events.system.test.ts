/** Checks the dashboard's crashes, warnings and times in Chromium, with real processes. */

import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import type { Peer, PeerOptions } from 'lockmesh';
import type { Page } from 'playwright-core';
import { test, vi } from 'vitest';
import { noRoomError } from '../../../src/peer/jobs/singletons/job-warnings.ts';
import { exactly } from '../../../src/peer/jobs/singletons/occurrence.ts';
import { inChromium, inspect, see } from '../../support/chromium.ts';
import { freePorts } from '../../support/free-ports.ts';
import { build, folderUntilExit, lastRelease } from '../../support/released.ts';
import { type Site, secret } from '../../support/site.ts';

// Each fleet has four processes with a short lease, and a browser.
vi.setConfig({ maxConcurrency: 3 });

// It changes the time zone of this process.
test('the dashboard shows warnings in its time zone, and each only once', () =>
  inChromium(withWarnings));

test.concurrent('the dashboard shows a crashed member in single-host mode', () =>
  withFleet('directory', (fleet) => afterCrash(fleet, 'member')));
test.concurrent('the dashboard shows a crashed voter in single-host mode', () =>
  withFleet('directory', (fleet) => afterCrash(fleet, 'voter')));
test.concurrent('the dashboard shows a crashed member with a discovery function', () =>
  withFleet('function', (fleet) => afterCrash(fleet, 'member')));
test.concurrent('the dashboard shows a crashed voter with a discovery function', () =>
  withFleet('function', (fleet) => afterCrash(fleet, 'voter')));
test.concurrent('the dashboard shows no fault after a scale-down in single-host mode', () =>
  withFleet('directory', afterScaleDown));
test.concurrent('the dashboard shows no fault after a scale-down with a discovery function', () =>
  withFleet('function', afterScaleDown));
test.concurrent('the dashboard shows a crash of one of three processes in single-host mode', () =>
  withFleet('directory', withOneOfThreeKilled));
test.concurrent('the dashboard tells a shutdown from a crash in the last release', async () =>
  withFleet('function', withOneOfThreeKilled, (await build(lastRelease)).entry));

const events = 'Lost locks and warnings';

interface Fleet {
  readonly page: Page;
  /** The peer that serves the dashboard. It starts as a member. */
  readonly server: Peer;
  readonly children: ReadonlyMap<string, ChildProcess>;
}

/** Starts three voters, then one member, and then the peer that serves the dashboard. */
function withFleet(
  discovery: 'directory' | 'function',
  check: (fleet: Fleet) => Promise<void>,
  library?: string,
): Promise<void> {
  return inChromium(async (page, site) => {
    const ports = await freePorts(5);
    const addresses = ports.map((port) => `127.0.0.1:${port}`);
    const directory = folderUntilExit();
    const optionsOf = (index: number): PeerOptions => {
      if (discovery === 'directory') return { discover: directory };
      const listen = { host: '127.0.0.1', port: ports[index] ?? 0 };
      const timing = { discoveryDelay: 1_000, lease: 4_000 };
      return { ...timing, discover: () => addresses, listen, secret, zone: `zone-${index}` };
    };
    const started: ChildProcess[] = [];
    const children = new Map<string, ChildProcess>();
    const start = async (index: number): Promise<void> => {
      const setup = JSON.stringify({ ...optionsOf(index), addresses, library });
      const child = fork(new URL('./page-instance.ts', import.meta.url), [setup]);
      started.push(child);
      const [id] = await once(child, 'message', { signal: AbortSignal.timeout(30_000) });
      children.set(id, child);
    };
    try {
      await Promise.all([0, 1, 2].map(start));
      await start(3);
      const server = await site.start('', { ...optionsOf(4), id: undefined });
      await page.goto(await site.serve(server.page({ trustLoopback: true })));
      await seeSettled(page);
      await check({ page, server, children });
    } finally {
      for (const child of started) child.kill('SIGKILL');
    }
  });
}

/** Waits until the dashboard shows a working mesh without the given peer. */
async function seeSettled(page: Page, without = 'nobody'): Promise<void> {
  const headline = /^Locks are being granted(\.| by a single voter\.)$/;
  await page
    .locator('body')
    .filter({ has: page.getByRole('heading', { name: headline }) })
    .filter({ has: page.getByRole('region', { name: 'Voters' }).filter({ hasNotText: without }) })
    .waitFor();
}

/** Stops a process. It is killed, unless `drain` is given. @returns its id */
async function stop(fleet: Fleet, role: 'member' | 'voter', drain?: number): Promise<string> {
  const voters = fleet.server.status().voters.map(({ id }) => id);
  const found = [...fleet.children].find(([id, { connected }]) => {
    return connected && voters.includes(id) === (role === 'voter');
  });
  assert.ok(found, `No process is a ${role}`);
  const [id, child] = found;
  if (drain === undefined) child.kill('SIGKILL');
  else child.send(drain);
  await once(child, 'disconnect');
  await seeSettled(fleet.page, id);
  return id;
}

async function afterCrash(fleet: Fleet, role: 'member' | 'voter'): Promise<void> {
  const { page, server } = fleet;
  await see(page, 'Voters', new RegExp(`queried.*non-voting members.*${server.id}`));
  assert.equal(await page.getByText('this peer', { exact: true }).count(), 0);
  const id = await stop(fleet, role);
  await page.reload();
  await page.getByText(`${id} crashed or lost its connection at`).waitFor();
  assert.match(await page.title(), /^! /);
  const jobs = Array.from({ length: 8 }, (_, index) => `tenant-${index}`);
  await Promise.all(jobs.map((job) => fail(server, job, 'out of paper')));
  await page.getByRole('region', { name: events }).getByRole('listitem').nth(5).waitFor();
  await see(page, events, `${id} crashed or lost its connection.`);
  await inspect(page, `crashed-${role}`);
}

function fail(peer: Peer, name: string, message: string, retries = 0): Promise<void> {
  return new Promise((resolve) => {
    peer.on('warning', function onWarning({ attempt = 0, job, type }) {
      if (type !== 'job-failed' || job !== name || attempt <= retries) return;
      peer.off('warning', onWarning);
      resolve();
    });
    const options = { catchUp: 400 * 86_400_000, retries };
    peer.schedule(name, '0 0 1 1 *', () => Promise.reject(new Error(message)), options);
  });
}

async function afterScaleDown(fleet: Fleet): Promise<void> {
  await stop(fleet, 'member', 0);
  await stop(fleet, 'voter', 1_000);
  await stop(fleet, 'voter', 0);
  await see(fleet.page, events, 'No lost locks or warnings reported');
  assert.doesNotMatch(await fleet.page.title(), /^[!✕]/);
}

/** Scales down to three processes, and then kills one of them. */
async function withOneOfThreeKilled(fleet: Fleet): Promise<void> {
  const { page } = fleet;
  await stop(fleet, 'member', 0);
  const closed = await stop(fleet, 'voter', 0);
  await see(page, events, 'No lost locks or warnings reported');
  const killed = await stop(fleet, 'voter');
  await page.getByText(`${killed} crashed or lost its connection at`).waitFor();
  assert.equal(await page.getByText(`${closed} crashed`).count(), 0);
}

async function withWarnings(page: Page, site: Site): Promise<void> {
  const { TZ } = process.env;
  process.env.TZ = 'Asia/Tokyo';
  try {
    const [peer] = await site.startVoters();
    const own = '2020-02-02T02:02:02.000Z';
    await fail(peer, `close ${own}`, `no data\nfor ${own}`, 1);
    const { message } = noRoomError('inner', exactly(0));
    await fail(peer, 'nested', message);
    await page.goto(await site.serve(peer.page({ trustLoopback: true })));
    await page.getByText('Asia/Tokyo').waitFor();
    await see(page, events, `Job "close ${own}", due at`);
    await see(page, events, /no data for 2020-\S+Z\..* is due at Jan 01 \d{4} 09:00:00\./);
    await see(page, 'Jobs', /Jan 01 \d{4} 09:00:00/);
    await see(page, 'Jobs', 'Cannot run occurrence Jan 01 1970 09:00:00');
    const list = page.getByRole('region', { name: events });
    assert.equal(await list.getByText('no data for').count(), 1);
    assert.doesNotMatch((await page.locator('body').innerText()).replaceAll(own, ''), /\dZ\b/);
    await inspect(page, 'time-zone');
  } finally {
    if (TZ === undefined) delete process.env.TZ;
    else process.env.TZ = TZ;
  }
}
