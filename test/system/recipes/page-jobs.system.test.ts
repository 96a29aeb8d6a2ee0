/** Uses the dashboard's jobs card in Chromium, to find out why a job did not run. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempDisposableSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { JobsReport } from 'lockmesh/observer';
import type { Page } from 'playwright-core';
import { test } from 'vitest';
import { Child } from '../../support/child.ts';
import { inChromium, inspect, see } from '../../support/chromium.ts';
import type { Site } from '../../support/site.ts';
import { until } from '../../support/until.ts';
import { errorOf } from '../../support/waiting.ts';
import type { Orders, Setup } from './job-story-instance.ts';

test.concurrent('the jobs card shows a last success, and no next run for a removed job', () =>
  inChromium(withTroubledJobs));
test.concurrent('the jobs card lists an exact name first', () => inChromium(withSimilarNames));
test.concurrent('the jobs card and the CLI list the recent runs after a full restart', () =>
  inChromium(afterRestart));

const yearly = '0 0 1 1 *';
const phone = { width: 320, height: 780 };

async function withTroubledJobs(page: Page, site: Site): Promise<void> {
  const peer = await site.start('web-1');
  let error: Error | undefined;
  const mail = peer.schedule('mail', yearly, () => error && Promise.reject(error));
  await mail.run();
  error = new Error('first line\nsecond line');
  await errorOf(mail.run());
  const removed = peer.schedule('removed', yearly, () => {});
  await removed.run();
  await removed.stop();
  await page.goto(await site.serve(peer.page({ trustLoopback: true })));
  await see(page, 'Jobs', /Last success: .*\d\d:\d\d:\d\d/);
  assert.equal(await page.getByText('first line').first().innerText(), error.message);

  const cells = page.getByRole('row', { name: /^removed.*not scheduled/ }).getByRole('cell');
  await cells.first().waitFor();
  const texts = await cells.allInnerTexts();
  assert.match(texts[0] ?? '', /\nnot scheduled$/);
  assert.match(texts[1] ?? '', /^[\d.]+ m?s ago$/);
  assert.equal(texts.at(-1), '-');
  await inspect(page, 'troubled-jobs');
  await page.setViewportSize(phone);
  await inspect(page, 'troubled-jobs-phone');
}

async function withSimilarNames(page: Page, site: Site): Promise<void> {
  const peer = await site.start('web-1');
  const names = ['digest:1', 'n'.repeat(300), 'w'.repeat(1_024)];
  for (const name of names) await peer.schedule(name, yearly, () => {}).run();
  // Failed jobs come first otherwise, and these are more than one query returns.
  const similar = Array.from({ length: 210 }, (_, at) => `digest:1${at}`);
  await Promise.all(
    [...similar, 'n'.repeat(301)].map((name) => {
      return errorOf(peer.schedule(name, yearly, () => Promise.reject(new Error('down'))).run());
    }),
  );
  await page.goto(await site.serve(peer.page({ trustLoopback: true })));
  const first = page.getByRole('region', { name: 'Jobs' }).getByRole('rowheader').first();
  for (const name of names) {
    await page.getByRole('searchbox', { name: 'Find a job' }).fill(` ${name} `);
    await first.filter({ hasText: new RegExp(`^${name.slice(0, 300)}(#|$)`) }).waitFor();
  }
}

async function afterRestart(page: Page): Promise<void> {
  using folder = mkdtempDisposableSync('/tmp/lockmesh-');
  const discover = join(folder.path, 'mesh');
  const children: Child<Orders, unknown>[] = [];
  const failure = Promise.withResolvers<never>();
  let hasRecovered = false;
  const start = (isRestarted: boolean): Promise<string> => {
    const setup: Setup = { discover, counter: join(folder.path, 'runs'), isRestarted };
    const child = new Child<Orders, unknown>(new URL('job-story-instance.ts', import.meta.url), {
      name: `instance-${children.length + 1}`,
      setup,
      patienceMs: 30_000,
      hear: () => {
        hasRecovered = true;
      },
      fail: failure.reject,
    });
    children.push(child);
    return child.dispatch('start');
  };
  const check = async (): Promise<void> => {
    await Promise.all([start(false), start(false)]);
    await until('the job has recovered', () => hasRecovered);
    await Promise.all(children.map((child) => child.close()));
    const [url] = await Promise.all([start(true), start(true)]);
    await checkCommand(discover);
    await page.goto(url);
    await checkCard(page);
  };
  try {
    await Promise.race([check(), failure.promise]);
  } finally {
    await Promise.all(children.map((child) => child.kill()));
  }
}

async function checkCommand(discover: string): Promise<void> {
  const ask = async (...flags: string[]): Promise<string> => {
    const args = ['dist/package/cli.cjs', 'jobs', 'invoices', '--discover', discover, ...flags];
    return (await promisify(execFile)(process.execPath, args)).stdout;
  };
  const [text, json] = await Promise.all([ask(), ask('--json')]);
  assert.match(text, /1 +\d+ ms +succeeded\n.*- +- +skipped: the previous run.* s +failed\n/s);
  assert.match(text, /\nLatest error \(.*\): The database is down\n {2}in run 3\n/);
  const [job] = (JSON.parse(json) as JobsReport).jobs;
  // The restart, or a busy machine, skips further occurrences.
  const story = job?.recent?.map(({ outcome, reason }) => reason ?? outcome).join(' ') ?? '';
  assert.match(story, /succeeded (unavailable )?overlap failed.* failed.* succeeded$/);
  assert.equal(job?.latestError?.message, 'The database is down\nin run 3');
}

async function checkCard(page: Page): Promise<void> {
  const opener = page.getByRole('region', { name: 'Jobs' }).getByRole('button');
  const list = page.getByRole('list', { name: 'Recent runs' });
  await opener.click();
  await see(
    page,
    'Jobs',
    /succeeded.*skipped the previous run.*failed 1 attempt, took [\d.]+ s.*failed.*succeeded/,
  );
  await see(page, 'Jobs', /Latest error \(.*\): The database is down\sin run 3/);
  await inspect(page, 'recent-runs');
  await page.keyboard.press('Enter');
  await list.waitFor({ state: 'detached' });
  await page.keyboard.press('Space');
  await list.waitFor();
  assert.equal(await opener.getAttribute('aria-expanded'), 'true');
  await page.setViewportSize(phone);
  await inspect(page, 'recent-runs-phone');
}
