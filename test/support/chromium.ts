/** Runs a dashboard check in Debian's Chromium. `SCREENSHOTS` names a directory for screenshots. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import axe from 'axe-core';
import { type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { Site } from './site.ts';

export const password = 'the password of the page';

/** Also fails for an error in the page, a breach of its policy, or a request to another place. */
export async function inChromium(
  check: (page: Page, site: Site) => Promise<void>,
  options: BrowserContextOptions = {},
): Promise<void> {
  const browser = await chromium.launch({
    executablePath: '/usr/bin/chromium',
    args: [
      '--disable-background-networking',
      '--font-render-hinting=none',
      '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
      '--no-proxy-server',
    ],
  });
  const site = new Site();
  try {
    const page = await browser.newPage({
      httpCredentials: { username: 'me', password },
      permissions: ['clipboard-read', 'clipboard-write'],
      reducedMotion: 'reduce',
      viewport: { width: 1280, height: 900 },
      ...options,
    });
    const errors: string[] = [];
    const requests = new Set<string>();
    page.on('pageerror', ({ message }) => errors.push(message));
    page.on('console', (message) => {
      if (!message.text().startsWith('Failed to load resource')) errors.push(message.text());
    });
    page.on('request', (request) => requests.add(`${request.method()} ${placeOf(request.url())}`));
    await check(page, site).catch(async (error) => {
      console.log(errors, await page.locator('body').ariaSnapshot());
      throw error;
    });
    assert.deepEqual(errors, []);
    assert.deepEqual([...requests], [`GET ${placeOf(page.url())}`]);
  } finally {
    await browser.close();
    await site.close();
  }
}

function placeOf(url: string): string {
  return url.replace(/[?#].*/, '');
}

/** Waits for a text in a region of the accessibility tree. */
export function see(page: Page, name: string, hasText: string | RegExp): Promise<void> {
  return page.getByRole('region', { name, exact: true }).filter({ hasText }).waitFor();
}

/** Requires that axe-core finds nothing, and that nothing is too wide. */
export async function inspect(page: Page, name: string): Promise<void> {
  const folder = process.env.SCREENSHOTS;
  if (folder) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true });
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate<axe.AxeResults>(
    "axe.run({ preload: false, resultTypes: ['violations'] })",
  );
  const found = violations.map(({ id, nodes }) => `${name}, ${id}: ${nodes[0]?.html}`);
  assert.deepEqual(found, []);
  const tooWide = await page.evaluate(`[...document.querySelectorAll('html, section')]
    .filter((box) => box.scrollWidth > box.clientWidth).map((box) => box.ariaLabel)`);
  assert.deepEqual(tooWide, []);
}
