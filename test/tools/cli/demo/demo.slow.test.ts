/** The demo prints its verdict, serves its dashboard, and leaves no process behind. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { run, start, startOnTerminal } from '../../../support/command.ts';
import { eventually } from '../../../support/eventually.ts';

const variables = { NO_COLOR: '1', TMPDIR: mkdtempSync(join(tmpdir(), 'lockmesh-demo-test-')) };

afterAll(() => rmSync(variables.TMPDIR, { recursive: true }));

/** The processes named in the output that are still running. */
function survivors(output: string): readonly string[] {
  const pids = output.match(/(?<=process )\d+/g) ?? [];
  expect(pids.length).toBeGreaterThanOrEqual(2);
  return pids.filter((pid) => {
    try {
      return !readFileSync(`/proc/${pid}/status`, 'utf8').includes('zombie');
    } catch {
      return false;
    }
  });
}

test('--once exits on its own, and keeps the peer logs out of its JSON', {
  timeout: 120_000,
}, async () => {
  const { code, stdout, stderr } = await run(['demo', '--once', '--verbose', '--json'], variables);
  const events = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(events.at(-1).text).toBe(
    'no overlapping holders, tokens always increased; stale writes rejected: 1',
  );
  expect(stderr).toContain('log from a: ');
  const texts = events.map(({ text }) => text).join('\n');
  expect(texts).toMatch(/the voter is a.*SIGKILL.*the voters are e, f and g.*the voter is g/s);
  expect(code).toBe(0);
  expect(survivors(stdout)).toEqual([]);
});

test('serves the dashboard and the CLI until Ctrl-C', { timeout: 180_000 }, async () => {
  const demo = startOnTerminal('demo', variables);
  await demo.until('A rolling update');
  await demo.until('Safe. Finished in');
  await demo.until(/Press Ctrl-C to exit[\s\S]*took over after/);
  const page = await fetch(/http:\/\/127\.0\.0\.1:\d+/.exec(demo.stdout)?.[0] ?? '');
  expect(page.status).toBe(200);
  expect(await page.text()).toMatch(/<title>/);
  // None of the original instances is left, so the dashboard must have followed the mesh.
  expect(await (await fetch(`${page.url}?data`)).json()).toMatchObject({ mesh: 'demo' });
  const exported = [...demo.stdout.matchAll(/(LOCKMESH_\w+)=(\S+)/g)].map((all) => all.slice(1));
  expect((await run(['locks'], Object.fromEntries(exported))).stdout).toContain('import:catalog');
  demo.type('\x03');
  expect((await demo.ended).code).toBe(0);
  expect(survivors(demo.stdout)).toEqual([]);
});

test.each(['SIGTERM', 'SIGKILL'] as const)('%s also kills a paused worker', async (signal) => {
  const demo = start(['demo', '--once'], variables);
  await demo.until('SIGSTOP');
  demo.child.kill(signal);
  expect((await demo.ended).code).toBe(signal === 'SIGTERM' ? 130 : null);
  await eventually(() => expect(survivors(demo.stdout)).toEqual([]));
});

test('fails with the reason if a worker cannot create its peer', async () => {
  const TMPDIR = join(mkdtempSync('/tmp/lockmesh-'), 'space ');
  onTestFinished(() => rmSync(dirname(TMPDIR), { recursive: true }));
  mkdirSync(TMPDIR);
  const { code, stderr } = await run(['demo', '--once'], { ...variables, TMPDIR });
  expect(stderr).toMatch(/a space after a directory name.*The demo failed: a worker exited/s);
  expect(code).toBe(3);
});

test('exits with all its processes if its stdout is closed', async () => {
  const demo = start(['demo'], variables);
  await demo.until('take turns');
  demo.child.stdout.destroy();
  expect((await demo.ended).stderr).toBe('');
  await eventually(() => expect(survivors(demo.stdout)).toEqual([]));
});
