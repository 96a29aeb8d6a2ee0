/** Checks in Chromium that the dashboard's locks can be read, also on a small phone. */

import assert from 'node:assert/strict';
import type { Locator, Page } from 'playwright-core';
import { test } from 'vitest';
import type { Snapshot } from '../../../src/tools/page/snapshot.ts';
import { inChromium, inspect, see } from '../../support/chromium.ts';
import type { Site } from '../../support/site.ts';

test.concurrent('the dashboard shows right-to-left names as they are written', () =>
  inChromium(withRightToLeft));
test.concurrent('the lock table keeps a holder and a long wait readable', () =>
  inChromium(afterLongWait));
test.concurrent('the lock search stays in view on a phone', () => inChromium(whileTyping));

/** Returns an element's characters in the order in which they are drawn, from left to right. */
function asDrawn(element: Locator): Promise<string> {
  return element.evaluate(
    new Function(
      'element',
      `const texts = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
      const drawn = [];
      for (let text; (text = texts.nextNode()); ) {
        for (let at = 0; at < text.length; at++) {
          const range = new Range();
          range.setStart(text, at);
          range.setEnd(text, at + 1);
          drawn.push({ character: text.data[at], x: range.getBoundingClientRect().x });
        }
      }
      return drawn.sort((one, other) => one.x - other.x).map((it) => it.character).join('');`,
    ) as () => string,
  );
}

const reversed = (text: string): string => [...text].reverse().join('');

async function withRightToLeft(page: Page, site: Site): Promise<void> {
  const [a, b] = await site.startVoters();
  const arabic = 'فاتورة العميل الجديد';
  const hebrew = 'חשבונית לקוח חדש';
  await page.goto(await site.serve(a.page({ trustLoopback: true })));
  for (const [name, drawn] of [
    [arabic, reversed(arabic)],
    [hebrew, reversed(hebrew)],
    [`invoice:${hebrew}`, `invoice:${reversed(hebrew)}`],
    [`${hebrew}:pdf`, `pdf:${reversed(hebrew)}`],
  ] as const) {
    const lock = await b.acquire(name);
    a.acquire(name).catch(() => {});
    for (const role of ['button', 'heading', 'link'] as const)
      assert.equal(await asDrawn(page.getByRole(role, { name, exact: true })), drawn, role);
    await lock.release();
  }
  await b.acquire(`${hebrew} `.repeat(20).trim());
  await see(page, 'Locks', '5 locks');
  for (const width of [1_280, 320]) {
    await page.setViewportSize({ width, height: 900 });
    await inspect(page, `right-to-left-${width}`);
  }
}

async function afterLongWait(page: Page, site: Site): Promise<void> {
  const [a] = await site.startVoters({ members: true });
  const holder = await site.start('orders-3fd2d1e357');
  await holder.acquire('import:catalog');
  a.acquire('import:catalog').catch(() => {});
  const url = await site.serve(a.page({ trustLoopback: true }));
  // These are the longest forms of the two cells, which real calls would take hours to reach.
  const late = { age: '23 h 59 min', waiting: '12, up to 23 h 59 min', isStuck: true };
  const snapshot = (await (await fetch(`${url}?data`)).json()) as Snapshot;
  const rows = snapshot.rows.map((row) => ({ ...row, ...late }));
  await page.route(/\?data/, (route) => route.fulfill({ json: { ...snapshot, rows } }));
  await page.goto(url);
  await see(page, 'Locks', 'up to 23 h');
  for (const width of [1_280, 992, 640, 320]) {
    await page.setViewportSize({ width, height: 900 });
    await inspect(page, `long-wait-${width}`);
    const cut = await page.evaluate(`[...document.querySelectorAll('.locks td')]
      .filter((cell) => cell.scrollWidth > cell.clientWidth).map((cell) => cell.textContent)`);
    assert.deepEqual({ width, cut }, { width, cut: [] });
    const cell = await page.getByRole('cell', { name: holder.id }).boundingBox();
    assert.ok(cell && cell.width > 130, `the holder has ${cell?.width} of ${width} px`);
  }
}

async function whileTyping(page: Page, site: Site): Promise<void> {
  const [a, b] = await site.startVoters({ lease: 4_000 });
  for (const name of ['import:catalog', 'invoice:1', 'invoice:2']) await b.acquire(name);
  for (let count = 0; count < 6; count++) a.acquire('import:catalog').catch(() => {});
  await page.setViewportSize({ width: 320, height: 480 });
  await page.goto(await site.serve(a.page({ trustLoopback: true })));
  await page.getByRole('button', { name: 'Copy' }).waitFor();
  const field = page.getByRole('searchbox', { name: 'Find a lock' });
  await field.click();
  for (const [text, note] of [
    ['inv', '2 locks'],
    ['import:catalog', '1 lock'],
    ['nothing', 'No locks found'],
    ['', '3 locks'],
  ] as const) {
    await page.keyboard.press('ControlOrMeta+A');
    await page.keyboard.press('Backspace');
    await page.keyboard.type(text);
    await see(page, 'Locks', note);
    const box = await field.boundingBox();
    assert.ok(box && box.y >= 0 && box.y + box.height <= 480, `"${text}" moved it to ${box?.y}`);
  }
  await inspect(page, 'typing');
}
