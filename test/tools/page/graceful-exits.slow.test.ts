/** What the dashboard shows in Chromium while real processes exit and are replaced. */

import { type ChildProcess, fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import type { Peer } from 'lockmesh';
import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { inChromium, see } from '../../support/chromium.ts';
import type { Site } from '../../support/site.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const exits = 40;
const instanceFile = new URL('../../system/recipes/page-instance.ts', import.meta.url);

/** Records each warning or error that the dashboard renders, however briefly. */
const recordFaults = `window.faults = new Set();
  new MutationObserver(() => {
    for (const sign of document.querySelectorAll('main :is(.warning, .bad, .down)'))
      faults.add(sign.closest('.verdict, .notice, .peer, tr, li, section').textContent);
  }).observe(document.body, { attributes: true, childList: true, subtree: true })`;

function faultsSeen(page: Page): Promise<string[]> {
  return page.evaluate('[...faults]');
}

function killAfterTest(child: ChildProcess): ChildProcess {
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}

function keepMachineBusy(): void {
  // The loop also ends if the test runner is killed.
  const loop = `while (process.ppid === ${process.pid});`;
  for (let count = 0; count < availableParallelism(); count++)
    killAfterTest(spawn(process.execPath, ['-e', loop]));
}

async function startInstance(discover: string) {
  const child = killAfterTest(fork(instanceFile, [JSON.stringify({ discover })]));
  const [id] = await once(child, 'message');
  return { child, id: String(id) };
}

/**
 * Keeps the dashboard refreshing. Left alone, it samples the mesh once a second, and would miss
 * most of the moments in which a process is half gone.
 */
async function openDashboard(page: Page, site: Site, peer: Peer): Promise<void> {
  const url = await site.serve((request, response) => {
    // A new handler has no cached sample.
    peer.page({ trustLoopback: true })(request, response);
  });
  await page.addInitScript(`const setTimer = setTimeout;
    window.setTimeout = (callback, ms) => setTimer(callback, Math.min(ms, 10))`);
  await page.goto(url);
}

test(`the dashboard shows no fault during ${exits} graceful exits, but shows a crash`, async () => {
  await inChromium(async (page, site) => {
    const discover = temporaryFolder();
    const server = await site.start('', { discover, id: undefined });
    let older = await startInstance(discover);
    let newer = await startInstance(discover);
    await openDashboard(page, site, server);
    await page.getByText('3 of 3 voters are available').waitFor();
    await page.evaluate(recordFaults);
    keepMachineBusy();

    for (let count = 0; count < exits; count++) {
      older.child.send(0);
      expect(await once(older.child, 'exit')).toEqual([0, null]);
      [older, newer] = [newer, await startInstance(discover)];
      await see(page, 'Voters', newer.id);
    }
    expect(await faultsSeen(page)).toEqual([]);

    older.child.kill('SIGKILL');
    const crash = `${older.id} crashed or lost its connection at`;
    await page.getByText(crash).waitFor();
    expect(await faultsSeen(page)).toContainEqual(expect.stringContaining(crash));
  });
}, 600_000);
