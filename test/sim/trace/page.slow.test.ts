/** Tests the HTML trace viewer, as the built package writes it, in Chromium. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runSim, type Trace, traceToHtml } from 'lockmesh/sim';
import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { inChromium } from '../../support/chromium.ts';

/** @returns the URL of a page with two holds, a partition, and a violation */
async function writePage(): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'lockmesh-trace-page-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'trace.html');
  const trace = (events: Trace) => writeFileSync(file, traceToHtml(events));
  const run = runSim({ trace }, async (sim) => {
    await sim.node('a').peer.acquire('import');
    await sim.node('b').peer.acquire('export');
    sim.partition([['a', 'b'], ['c']]);
    await sim.sleep(3_000);
    throw new Error('the sum is wrong');
  });
  await expect(run).rejects.toThrow('the sum is wrong');
  return pathToFileURL(file).href;
}

/** A canvas has no elements, so this records its text. Each redraw starts with `setTransform`. */
const noteTexts = `{
  const { prototype } = CanvasRenderingContext2D;
  const { fillText, setTransform } = prototype;
  prototype.setTransform = function (...args) {
    this.canvas.texts = [];
    setTransform.apply(this, args);
  };
  prototype.fillText = function (text, x, y) {
    this.canvas.texts.push({ text, x, y });
    fillText.call(this, text, x, y);
  };
}`;

function afterDrawing<Value>(page: Page, code: string): Promise<Value> {
  return page.evaluate(`new Promise(requestAnimationFrame).then(() => ${code})`);
}

test('the page draws a trace, and its controls select, filter and zoom', async () => {
  const url = await writePage();
  await inChromium(async (page) => {
    const drawn = () => afterDrawing<{ text: string; x: number; y: number }[]>(page, 'chart.texts');
    const texts = async () => (await drawn()).map(({ text }) => text);
    const corner = () =>
      afterDrawing(page, "chart.getContext('2d').getImageData(1, 1, 1, 1).data.join()");
    const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
    const selected = () => page.locator('#details h2').innerText();
    const shown = async () => Number.parseInt(await page.locator('#shown').innerText(), 10);
    await page.addInitScript(noteTexts);
    await page.goto(url);
    expect(await texts()).toEqual(expect.arrayContaining(['a', 'b', 'c', 'import', 'export']));
    expect(await selected()).toContain('the sum is wrong');

    const bar = (await drawn()).find(({ text }) => /^a · \d+/.test(text));
    await page.locator('#chart').click({ position: bar ?? expect.fail('a has no hold') });
    expect(await selected()).toContain('granted');
    await page.keyboard.press('ArrowLeft');
    expect(await selected()).not.toContain('granted');
    await page.keyboard.press('v');
    expect(await selected()).toContain('the sum is wrong');

    await press('Fit');
    const fitted = await drawn();
    for (const control of ['Zoom in', 'Proportional time']) {
      expect(await drawn()).toEqual(fitted);
      await press(control);
      expect(await drawn()).not.toEqual(fitted);
      await press('Fit');
    }

    const atFirst = await shown();
    await press('Keep-alives');
    expect(await shown()).toBeGreaterThan(atFirst);
    await page.getByLabel('Resource').selectOption('export');
    expect(await shown()).toBeLessThan(atFirst);
    expect(await texts()).toContain('export');
    expect(await texts()).not.toContain('import');

    await press('Dark');
    expect(await corner()).toBe('28,32,39,255');
  });
});

test('on a phone, the legend fits and leaves room for the chart', async () => {
  const url = await writePage();
  const viewport = { width: 320, height: 640 };
  await inChromium(
    async (page) => {
      await page.goto(url);
      const overflowing = `[...document.querySelectorAll('html, footer, footer span')]
        .filter((box) => box.scrollWidth > box.clientWidth).map((box) => box.localName)`;
      expect(await page.evaluate(overflowing)).toEqual([]);
      expect((await page.locator('#scroll').boundingBox())?.height).toBeGreaterThan(200);
    },
    { viewport },
  );
});
