/** Colors, prompts and keys, on a real terminal. */

import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { run, startOnTerminal } from '../../support/command.ts';
import { eventually } from '../../support/eventually.ts';
import { startMesh } from '../../support/real-peers.ts';
import { waitFor } from '../../support/waiting.ts';

test('a terminal gets colors and truncated names, and a pipe gets neither', async () => {
  const { b, env } = await startMesh();
  const name = `start${'-'.repeat(150)}end`;
  await b.acquire(name);
  await b.acquire('漢'.repeat(60));
  expect((await startOnTerminal('locks', env).ended).stdout).toContain('\x1b[2mLOCK');
  const { stdout } = await startOnTerminal('locks', { ...env, NO_COLOR: '1' }).ended;
  expect(stdout).toMatch(/start-+…-+end/);
  expect(stdout.replaceAll('漢', '..')).not.toMatch(/.{81}/);
  const piped = (await run(['locks'], env)).stdout;
  expect(piped).toContain(name);
  expect(stdout + piped).not.toContain('\x1b');
});

test.each([
  ['stuck\r', 0],
  ['y\r', 1],
  ['\x03', 1],
  ['\x04', 1],
])('after the keys %j, steal exits with %i', async (keys, code) => {
  const { b, env } = await startMesh({ allowSteal: true });
  const lock = await b.acquire('stuck');
  const steal = startOnTerminal('steal stuck', env);
  await steal.until('Type the lock name');
  steal.type(keys);
  expect((await steal.ended).code).toBe(code);
  expect(lock.held).toBe(code === 1);
});

test('steal spares a holder that got the lock while the operator typed', async () => {
  const { b, c, env } = await startMesh({ allowSteal: true });
  const first = await b.acquire('stuck');
  const steal = startOnTerminal('steal stuck', env);
  await steal.until('Type the lock name');
  await first.release();
  const second = await c.acquire('stuck');
  steal.type('stuck\r');
  expect((await steal.ended).code).toBe(1);
  expect(second.held).toBe(true);
});

test.each(['q', '\x03'])('watch responds to keys, and %j restores the terminal', async (quit) => {
  const { a, b, c, env } = await startMesh();
  await b.acquire('stuck');
  waitFor(c, 'stuck');
  await b.acquire('calm\x1b[5m');
  const watch = startOnTerminal('watch', env);
  const screen = () => stripVTControlCharacters(watch.stdout.split('\x1b[H').at(-1) ?? '');
  async function press(keys: string, wanted: RegExp): Promise<void> {
    watch.type(keys);
    await eventually(() => expect(screen()).toMatch(wanted));
    expect(screen().split('\n').length).toBeLessThanOrEqual(24);
  }
  await press('', /Locks are being granted.*> stuck/s);
  await press('\x1b[B', /> calm\\x1b\[5m/);
  await press('\x1b[A\r', /b has held stuck.*To free/s);
  await press('\x1b', /> stuck/);
  for (let index = 10; index < 60; index += 1) await b.acquire(`queue:${index}`);
  await press('', /52 locks/);
  await press('\x1b[B'.repeat(60), /> queue:/);
  await press('/queue:33x\x7f\r', /^(?!.*queue:34).*> queue:33/s);
  await a.close();
  await press('', /Last updated \d\d:/);
  watch.type(quit);
  expect((await watch.ended).code).toBe(0);
  expect(watch.stdout).toContain('\x1b[?25h\x1b[?1049l');
  expect(watch.stdout).not.toContain('\x1b[5m');
});
