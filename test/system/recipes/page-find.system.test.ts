/** Finds locks on the dashboard in Chromium: by name, with the keyboard, and on a small phone. */

import assert from 'node:assert/strict';
import type { Peer } from 'lockmesh';
import type { Page } from 'playwright-core';
import { test } from 'vitest';
import { inChromium, inspect, see } from '../../support/chromium.ts';
import type { Site } from '../../support/site.ts';

// It changes the time zone of this process.
test('the tables and the header fit a width of 320 px', () => inChromium(onSmallPhone));

test.concurrent('the lock search lists an exact name first among 200 locks', () =>
  inChromium((page, site) => byExactName(page, site, 200)));
test.concurrent('the lock search finds an exact name beyond the limit of a query', () =>
  inChromium((page, site) => byExactName(page, site, 1_200)));
test.concurrent('the lock search finds long names, whose rows show their ends', () =>
  inChromium(byLongName));
test.concurrent('the lock search says that the lock it found has become free', () =>
  inChromium(untilFree));
test.concurrent('a search that is longer than any name finds nothing', () =>
  inChromium(withLongSearch));
test.concurrent('the lock search leaves the arrow keys and the job search alone', () =>
  inChromium(withKeys));
test.concurrent('the lock search and the job search filter stale rows', () =>
  inChromium(whileStale));
test.concurrent('the lock table keeps the name of a released semaphore', () =>
  inChromium(withSemaphore));
test.concurrent('the lock table and the handoffs show a short name whole', () =>
  inChromium(withShortName));

const lockSearch = (page: Page) => page.getByRole('searchbox', { name: 'Find a lock' });
const jobSearch = (page: Page) => page.getByRole('searchbox', { name: 'Find a job' });
const rowsOf = (page: Page, name: string) => page.getByRole('table', { name }).locator('tbody th');

async function open(page: Page, site: Site, peer: Peer): Promise<void> {
  await page.goto(await site.serve(peer.page({ trustLoopback: true })));
}

function runJob(peer: Peer, name: string): Promise<unknown> {
  return peer.singleton(name, () => {}, { per: 1_000 })();
}

async function seeFirstAndSelected(page: Page, name: string): Promise<void> {
  await page.getByRole('heading', { name, exact: true }).waitFor();
  const first = rowsOf(page, 'Locks').first().getByRole('button');
  assert.equal(await first.textContent(), name);
  assert.equal(await first.getAttribute('aria-current'), 'true');
}

async function byExactName(page: Page, site: Site, count: number): Promise<void> {
  const [a, b, c] = await site.startVoters();
  await Promise.all(Array.from({ length: count - 3 }, (_, at) => b.acquire(`invoice:${at + 4}`)));
  // The newest locks rank last, and a lock with a waiter ranks first.
  for (const name of ['invoice:1', 'invoice:2', 'invoice:2 ']) await c.acquire(name);
  a.acquire('invoice:21').catch(() => {});
  await open(page, site, a);
  for (const [text, name] of [
    ['invoice:1', 'invoice:1'],
    ['invoice:2', 'invoice:2'],
    ['  invoice:1 ', 'invoice:1'],
    ['invoice:2 ', 'invoice:2\\x20'],
  ] as const) {
    await lockSearch(page).fill(text);
    await seeFirstAndSelected(page, name);
    await see(page, 'Selected lock', 'orders-3 token');
    await see(page, 'Locks', 'exact match first, then longest wait');
  }
  // This lock is free, so the holder of a similar name would mislead.
  await lockSearch(page).fill('invoice:3');
  await rowsOf(page, 'Locks').first().getByText('invoice:3').waitFor();
  assert.equal(await page.getByRole('list', { name: 'Holders and waiters' }).count(), 0);
}

async function byLongName(page: Page, site: Site): Promise<void> {
  const [a, b] = await site.startVoters();
  const names = ['1', '2'].map((end) => `${'é'.repeat(511)}:${end}`);
  for (const name of names) await b.acquire(name);
  await open(page, site, a);
  for (const width of [1_000, 320]) {
    await page.setViewportSize({ width, height: 900 });
    await page.mouse.move(0, 0);
    await lockSearch(page).fill('é');
    await page.getByRole('list', { name: 'Holders and waiters' }).waitFor({ state: 'hidden' });
    for (const name of names) {
      const cell = await rowsOf(page, 'Locks').filter({ hasText: name }).boundingBox();
      const end = await page.getByTitle(name).getByText(/:\d$/).boundingBox();
      assert.ok(cell && end && end.width > 50 && end.x + end.width <= cell.x + cell.width + 1);
    }
    await inspect(page, `long-names-${width}`);
  }
  for (const name of names.toReversed()) {
    await lockSearch(page).fill(` ${name} `);
    await seeFirstAndSelected(page, name);
  }
}

async function untilFree(page: Page, site: Site): Promise<void> {
  const [a, b] = await site.startVoters();
  const acquire = (_: unknown, at: number) => b.acquire(`invoice:${at}`);
  const locks = await Promise.all(Array.from({ length: 200 }, acquire));
  await open(page, site, a);
  await lockSearch(page).fill('invoice:1');
  await see(page, 'Locks', 'exact match first');
  await locks[1]?.release();
  await see(page, 'Selected lock', 'invoice:1This lock is free.');
  await lockSearch(page).fill('invoice:10');
  await seeFirstAndSelected(page, 'invoice:10');
}

async function withLongSearch(page: Page, site: Site): Promise<void> {
  const [a, b] = await site.startVoters();
  // With this many locks, the voters carry out the search.
  await Promise.all(Array.from({ length: 201 }, (_, at) => b.acquire(`invoice:${at}`)));
  await runJob(b, 'digest');
  await open(page, site, a);
  for (const text of ['x'.repeat(1_025), 'é'.repeat(513), '€'.repeat(20_000)]) {
    for (const field of [lockSearch(page), jobSearch(page)]) await field.fill(text);
    await page.reload();
    await see(page, 'Locks', `No locks found matching "${text[0]}`);
    await see(page, 'Jobs', `No jobs found matching "${text[0]}`);
  }
  await lockSearch(page).press('Escape');
  await see(page, 'Locks', '13 of 201');
}

async function withKeys(page: Page, site: Site): Promise<void> {
  const [a, b] = await site.startVoters();
  for (let index = 0; index < 13; index++) await b.acquire(`invoice:${index}`);
  await runJob(b, 'digest');
  await page.setViewportSize({ width: 320, height: 400 });
  await open(page, site, a);
  await see(page, 'Jobs', 'digest');
  await page.evaluate('scrollTo(0, 1_200)');
  // On a busy machine, the browser does not scroll for every key.
  for (let left = 10; left > 0 && (await page.evaluate<number>('scrollY')) === 1_200; left--) {
    await page.keyboard.press('ArrowDown');
    await page.waitForResponse(/\?data/);
  }
  assert.ok((await page.evaluate<number>('scrollY')) > 1_200);

  await page.keyboard.press('/');
  await page.keyboard.type('invoice:1');
  await seeFirstAndSelected(page, 'invoice:1');
  for (const key of ['ArrowDown', 'ArrowDown', 'Enter']) await page.keyboard.press(key);
  await see(page, 'Selected lock', 'invoice:10');
  await page.keyboard.press('Tab');
  await page.keyboard.type('dig');
  await lockSearch(page).press('Escape');
  await see(page, 'Locks', '13 locks');
  assert.equal(await lockSearch(page).inputValue(), '');
  assert.equal(await jobSearch(page).inputValue(), 'dig');
  await see(page, 'Selected lock', 'invoice:10');
}

async function whileStale(page: Page, site: Site): Promise<void> {
  const [a, b] = await site.startVoters();
  for (const name of ['export:2', 'import', 'export']) await b.acquire(name);
  for (const name of ['digest', 'backup']) await runJob(b, name);
  await open(page, site, a);
  await see(page, 'Jobs', '2 jobs');
  await see(page, 'Selected lock', 'export:2');
  site.stopServers();
  await page.getByRole('alert').waitFor();
  await lockSearch(page).fill('export');
  await jobSearch(page).fill('dig');
  await see(page, 'Jobs', 'already loaded');
  assert.deepEqual(await rowsOf(page, 'Locks').allTextContents(), ['export', 'export:2']);
  assert.deepEqual(await rowsOf(page, 'Jobs').allTextContents(), ['digest']);
  assert.equal(await page.getByRole('heading', { name: 'export:2' }).count(), 0);
}

async function withSemaphore(page: Page, site: Site): Promise<void> {
  const [a, b] = await site.startVoters();
  const permit = await b.semaphore('exports', 3).acquire();
  await open(page, site, a);
  await page.getByRole('button', { name: 'exports' }).click();
  await permit.release();
  await see(page, 'Selected lock', 'exportsThis lock is free.');
  // A lock and a semaphore can share a name, and each can be selected.
  await Promise.all([a.acquire('exports'), b.semaphore('exports', 3).acquire()]);
  for (const holder of ['orders-2', 'orders-1']) {
    await page.getByRole('row', { name: `exports ${holder}` }).click();
    await see(page, 'Selected lock', `${holder} token`);
  }
}

async function withShortName(page: Page, site: Site): Promise<void> {
  const [a] = await site.startVoters({ members: true });
  const first = await site.start('orders-7d9f8b6c5d-x2x4q-3fd2d1e357');
  const second = await site.start('orders-7d9f8b6c5d-k8m2p-c56d870f46');
  await first.acquire('import:catalog');
  await open(page, site, a);
  // The waiter keeps the lock in every sample, so that the handoff is not missed.
  a.acquire('import:catalog').catch(() => {});
  await see(page, 'Selected lock', 'orders-1waiting for');
  await second.acquire('import:catalog', { steal: true });
  await see(page, 'Handoffs', second.id);
  for (const width of [1_280, 992, 640, 320]) {
    await page.setViewportSize({ width, height: 900 });
    await inspect(page, `short-name-${width}`);
    const cut = await page.evaluate(`[...document.querySelectorAll('.lock-name > :first-child')]
      .filter((start) => start.scrollWidth > start.clientWidth)
      .map((start) => start.closest('section').ariaLabel)`);
    assert.deepEqual({ width, cut }, { width, cut: [] });
  }
}

async function onSmallPhone(page: Page, site: Site): Promise<void> {
  const { TZ } = process.env;
  process.env.TZ = 'America/Buenos_Aires';
  try {
    const [a, b, c] = await site.startVoters();
    await Promise.all(Array.from({ length: 20 }, (_, at) => b.acquire(`invoice:${at}`)));
    a.acquire('invoice:7').catch(() => {});
    await runJob(b, 'digest');
    await open(page, site, a);
    await page.getByRole('banner').getByText('Buenos_Aires').waitFor();
    await c.close();
    await see(page, 'Voters', 'unreachable');
    for (const width of [640, 320]) {
      await page.setViewportSize({ width, height: 640 });
      await inspect(page, `width-${width}`);
      const header = await page.getByRole('banner').boundingBox();
      assert.ok(header && header.height < 80, `the header is ${header?.height} px high`);
    }
  } finally {
    if (TZ === undefined) delete process.env.TZ;
    else process.env.TZ = TZ;
  }
}
