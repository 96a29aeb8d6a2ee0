/** Uses the dashboard of real peers in Chromium, as an operator would. */

import assert from 'node:assert/strict';
import type { Lock, Peer } from 'lockmesh';
import type { Page } from 'playwright-core';
import { test } from 'vitest';
import { inChromium, inspect, password, see } from '../../support/chromium.ts';
import type { Site } from '../../support/site.ts';
import { errorOf, untilAborted } from '../../support/waiting.ts';

test('the dashboard shows a stuck lock, its hand-over and a lost quorum', { tags: 'smoke' }, () =>
  inChromium(inAnIncident),
);

// Its 53 peers run in this process.
test('the dashboard stays small with 10,000 locks and 50 members', () => inChromium(atScale));

test.concurrent('the dashboard works by keyboard, and survives a lost connection', () =>
  inChromium(byKeyboard));
test.concurrent('the dashboard shows markup and control characters as text', () =>
  inChromium(withOddNames));
test.concurrent('the dashboard shows the last runs of 300 jobs, and finds one', () =>
  inChromium(withJobs));
test.concurrent('the dashboard shows the attempt and the error of a schedule', () =>
  inChromium(withSchedules));

/** The call ends when its peer closes. */
function hold(peer: Peer, name: string, mode: 'exclusive' | 'shared' = 'exclusive'): void {
  peer.locks.request(name, { mode }, () => new Promise(() => {})).catch(() => {});
}

async function inAnIncident(page: Page, site: Site): Promise<void> {
  const [a, b, c] = await site.startVoters({ members: true });
  const [importer, billing, cron, mailer] = await Promise.all([
    site.start('import-1'),
    site.start('billing-1'),
    site.start('cron-1'),
    site.start('mailer-1'),
  ]);
  await page.goto(`${await site.serve(a.page({ trustLoopback: true }))}/admin/locks`);
  await see(page, 'Locks', 'No locks are held');
  await see(page, 'Lost locks and warnings', 'No lost locks or warnings reported');
  await inspect(page, 'empty');
  const { token } = await importer.acquire('import:catalog');
  // The second candidate has the longest wait, and must not hide the stuck lock.
  for (const peer of [a, b]) {
    peer
      .elect('scheduler', { value: 'a private value' })
      .run(({ signal }) => untilAborted(signal))
      .catch(() => {});
    await see(page, 'Locks', 'orders-1 leader');
  }
  for (const [index, peer] of [b, billing].entries()) {
    hold(peer, 'prices', 'shared');
    hold(peer, `invoice:4821${index}`);
    await mailer.semaphore('smtp', 4).acquire();
  }
  let turn: Lock | undefined;
  for (const peer of [b, billing, mailer, c]) {
    [turn] = await Promise.all([peer.acquire('account:7719'), turn?.release()]);
    await see(page, 'Locks', `account:7719${peer.id}`);
  }
  await see(page, 'Locks', 'mailer-1 2 of 4 permits');
  await see(page, 'Voters', /orders-2 voting.*\d ms/);
  await inspect(page, 'healthy');
  assert.doesNotMatch(await (await fetch(`${page.url()}?data`)).text(), /a private value/);

  for (const peer of [cron, b, mailer]) {
    hold(peer, 'import:catalog');
    await see(page, 'Selected lock', `${peer.id}waiting for`);
  }
  await see(page, 'Selected lock', `import-1 token ${token}held for`);
  await page.getByRole('button', { name: 'Copy' }).waitFor();
  await page
    .getByRole('img', { name: /3 of 3 voters are available.*is held by import-1/ })
    .waitFor();
  await inspect(page, 'stuck');
  assert.equal(await page.title(), '! shop · lockmesh');
  await inspectVariants(page, 'stuck');
  await page.getByRole('button', { name: 'Copy' }).click();
  await page.getByRole('button', { name: 'Copied' }).waitFor();
  const copied = await page.evaluate('navigator.clipboard.readText()');
  assert.equal(copied, 'npx lockmesh steal import:catalog');

  await a.locks.request('import:catalog', { steal: true }, () => {});
  await see(page, 'Handoffs', /import:catalog\S+ → cron-1/);
  await see(page, 'Lost locks and warnings', 'import-1 lost the lock import:catalog');
  // Without a quorum, the lost locks would soon push this line out of the list.
  await c.close();
  await see(page, 'Lost locks and warnings', 'orders-3 became unreachable');
  await b.close();
  await page
    .getByRole('status')
    .getByRole('heading', { name: 'No locks can be granted' })
    .waitFor();
  await see(page, 'Problems', 'orders-3');
  await inspect(page, 'no-quorum');
  assert.equal(await page.title(), '✕ shop · lockmesh');
  await inspectVariants(page, 'no-quorum');
}

async function inspectVariants(page: Page, name: string): Promise<void> {
  const background = () => page.evaluate('getComputedStyle(document.body).backgroundColor');
  const light = await background();
  await page.emulateMedia({ colorScheme: 'dark' });
  assert.notEqual(await background(), light);
  await inspect(page, `${name}-dark`);
  await page.emulateMedia({ colorScheme: 'light' });
  await page.setViewportSize({ width: 320, height: 780 });
  await inspect(page, `${name}-phone`);
  await page.setViewportSize({ width: 1280, height: 900 });
}

async function byKeyboard(page: Page, site: Site): Promise<void> {
  const [a, b] = await site.startVoters();
  const handler = a.page({ password });
  const url = await site.serve(handler);
  const press = async (key: string, focused: string): Promise<void> => {
    await page.keyboard.press(key);
    assert.ok((await page.locator(':focus').ariaSnapshot()).includes(focused), focused);
  };
  await page.goto(url);
  assert.equal((await page.context().cookies())[0]?.name, 'lockmesh-page');
  await b.acquire('first');
  await see(page, 'Locks', '1 lock');
  const second = await b.acquire('second/2');
  await see(page, 'Locks', '2 locks');
  for (const name of ['Pause', 'How to free this lock', 'searchbox', 'button "first"'])
    await press('Tab', name);
  await press('ArrowDown', 'button "second/2"');
  await see(page, 'Selected lock', 'second/2');
  await press('ArrowUp', 'button "first"');
  await press('/', 'searchbox "Find a lock"');
  await page.keyboard.type('D/2');
  await see(page, 'Locks', '1 lock');
  await page.keyboard.press('Escape');
  await see(page, 'Locks', '2 locks');
  await press('ArrowDown', 'button "first"');
  await press('ArrowDown', 'button "second/2"');
  await second.release();
  await see(page, 'Selected lock', 'second/2This lock is free.');
  assert.equal(await page.locator(':focus').textContent(), 'first');
  await page.reload();
  await see(page, 'Selected lock', 'second/2');
  const spoken = await page.locator('[role=status], [role=alert], [aria-live]').ariaSnapshot();
  assert.equal(spoken, '- status:\n  - heading "Locks are being granted." [level=1]');
  await page.getByRole('button', { name: 'Pause' }).press('Enter');
  await page.getByText('paused at').waitFor();
  await press('Enter', 'Pause');

  site.stopServers();
  await page.getByRole('alert').getByText('The connection to the server was lost.').waitFor();
  await page.getByText('stopped at').waitFor();
  await inspect(page, 'lost-connection');
  await site.serve(handler, Number(new URL(url).port));
  await page.getByText('live at').waitFor();
}

async function withOddNames(page: Page, site: Site): Promise<void> {
  const [a, b, c] = await site.startVoters();
  const markup = '</script><img src=x onerror=console.log(1)>&lock=#';
  await page.goto(await site.serve(a.page({ trustLoopback: true })));
  for (const [name, shown, word] of [
    [markup, markup, `'${markup}'`],
    ['a\x1b\n\u202eb', 'a\\x1b\\x0a\\u202eb', "$'a\\x1b\\x0a\\xe2\\x80\\xaeb'"],
    ['spaced ', 'spaced\\x20', "'spaced '"],
    ['w'.repeat(1_024), 'w'.repeat(1_024), 'www'],
  ] as const) {
    await b.acquire(name);
    await page.getByRole('button', { name: shown }).click();
    await see(page, 'Selected lock', `npx lockmesh steal ${word}`);
    // Without a waiter, a sample that overlaps the steal omits the lock, and misses the handoff.
    hold(c, name);
    await see(page, 'Selected lock', 'orders-3waiting for');
    await a.acquire(name, { steal: true });
    await page.getByRole('region', { name: 'Handoffs' }).getByTitle(shown).first().waitFor();
    await see(page, 'Lost locks and warnings', shown);
  }
  site.start('stray', { members: true, secret: 'another secret' }).catch(() => {});
  await see(page, 'Lost locks and warnings', /stray.*secret/);
  assert.equal(await page.locator('body img, body script').count(), 0);
  assert.doesNotMatch(await page.locator('main').innerHTML(), /[\p{Cc}\p{Cf}]/u);
  await inspectVariants(page, 'odd-names');
}

async function withJobs(page: Page, site: Site): Promise<void> {
  const [a, b, c] = await site.startVoters();
  const fire = (peer: Peer, name: string, work: (lock: Lock) => unknown = () => {}) => {
    return errorOf(peer.singleton(name, work, { per: 1_000 })());
  };
  const hang = ({ signal }: Lock) => untilAborted(signal);
  const url = await site.serve(a.page({ trustLoopback: true }));
  await page.goto(url);
  await see(page, 'Locks', 'No locks are held');
  assert.equal(await page.getByRole('region', { name: 'Jobs' }).count(), 0);
  void [fire(b, 'import:catalog', hang), fire(c, 'reindex', hang)];
  await fire(c, 'mail:<img src=x>\u202e', () => Promise.reject(new Error('a private error')));
  await b.runOnce('token', () => 'a private result', { keep: 60_000 });
  await see(page, 'Locks', 'lockmesh:running:reindexorders-3 running a job, no overlap');
  await (await a.acquire('lockmesh:running:reindex', { steal: true })).release();
  await Promise.all(Array.from({ length: 297 }, (_, at) => fire(b, `digest:tenant-${at}`)));
  await see(page, 'Jobs', /300 jobs: 1 failed and 1 with no result.*20 of 300 jobs/);
  await see(page, 'Jobs', /mail:<img src=x>\\u202e failed.* agoorders-3/);
  await inspectVariants(page, 'jobs');
  const data = await (await fetch(`${url}?data`)).text();
  assert.ok(data.length < 16_000 && !data.includes('private'));
  await page.getByRole('searchbox', { name: 'Find a job' }).pressSequentially('no/such');
  await see(page, 'Jobs', 'No jobs found matching "no/such".');
  await page.keyboard.press('Escape');
  await page.keyboard.type('Catalog');
  await page.reload();
  await see(page, 'Jobs', /Nextimport:catalog running/);
}

async function withSchedules(page: Page, site: Site): Promise<void> {
  const peers = await site.startVoters();
  const options = { catchUp: 400 * 86_400_000, retries: 1 };
  const error = new Error(`<img src=x>\u202e${'x'.repeat(300)}`);
  for (const peer of peers) {
    peer.schedule('invoices', '0 0 1 1 *', () => Promise.reject(error), options);
    peer.schedule('archive', '0 0 1 1 *', ({ signal }) => untilAborted(signal), options);
  }
  await page.goto(await site.serve(peers[0].page({ trustLoopback: true })));
  await see(
    page,
    'Jobs',
    /invoices failed \(attempt 2\).*:00Error: <img src=x>\\u202ex{188}…archive/,
  );
  await see(page, 'Locks', '2 candidates');
  assert.equal(await page.locator('body img').count(), 0);
  await inspectVariants(page, 'schedules');
}

async function atScale(page: Page, site: Site): Promise<void> {
  const [a, b] = await site.startVoters({ members: true });
  const locks = [];
  for (let index = 0; index < 50; index++) {
    const member = await site.start(`worker-${index}`);
    const names = Array.from({ length: 200 }, (_, n) => `invoice:${index * 200 + n}`);
    locks.push(...(await Promise.all(names.map((name) => member.acquire(name)))));
    if (index > 40 && index % 3 === 0) hold(member, 'invoice:4242');
  }
  hold(b, 'invoice:4242');
  const url = await site.serve(a.page({ trustLoopback: true }));
  await page.goto(url);
  await see(page, 'Locks', '13 of 10,000');
  await see(page, 'Selected lock', 'invoice:4242');
  await page.evaluate(`window.longTasks = [];
    new PerformanceObserver((list) => longTasks.push(...list.getEntries().map((t) => t.duration)))
      .observe({ type: 'longtask' })`);
  await page.getByRole('searchbox').pressSequentially('invoice:9999');
  await see(page, 'Selected lock', `worker-49 token ${locks[9_999]?.token}`);
  await page.goto(`${url}/#lock=invoice:9000`);
  await see(page, 'Selected lock', 'worker-45 token');
  await page.keyboard.press('Escape');
  for (let count = 0; count < 5; count++) await page.waitForResponse(/\?data/);
  const elements = await page.locator('*').count();
  const { size } = await (await fetch(`${url}?data`)).blob();
  const tasks = await page.evaluate('JSON.stringify(longTasks)');
  console.log(`      ${elements} elements, ${size} bytes an update, long tasks in ms: ${tasks}`);
  assert.ok(elements < 700 && size < 16_000);
  await inspect(page, '50-members');
}
