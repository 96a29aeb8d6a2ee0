/** What `lockmesh trace` prints and writes, and its exit codes. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { formatHistory, formatTrace, runSim } from '../../src/sim/index.ts';

const cwd = mkdtempSync(join(tmpdir(), 'lockmesh-trace-'));
const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text);
const read = (name: string): string => readFileSync(join(cwd, name), 'utf8');

function run(args: string) {
  const argv = [resolve('dist/package/cli.cjs'), 'trace', ...args.split(' ')];
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, { cwd, input: read('a') });
  return { status, output: `${stdout}${stderr}` };
}

beforeAll(async () => {
  await runSim({ trace: (trace) => write('trace', formatTrace(trace)) }, async (sim) => {
    await sim.node('a').peer.acquire('x');
  });
  write('changed', read('trace').replace('"present":true', '"present":false'));
  write('other', read('changed').replaceAll(/"protocol":\d+/g, '"protocol":1'));
  const grant = { op: 'acquire', names: ['x'], call: 0, return: 1, result: 'ok' } as const;
  write('a', formatHistory([{ ...grant, client: 'a', token: 1 }]));
  write('b', formatHistory([{ ...grant, client: 'b', token: 2 }]));
  write('malformed', `${read('a')}{}\n`);
  write('empty', '');
});

afterAll(() => rmSync(cwd, { recursive: true }));

test.each([
  ['trace --check --skew 5 --without tokens', 0, '1 grants checked: nothing is wrong'],
  ['changed --check --json', 1, '{"findings":[{"check":"replay"'],
  ['- b --model semaphore:2', 0, 'Ok as semaphore:2: 2 operations'],
  ['a b --json', 1, '{"verdict":"illegal"'],
  ['a b --budget 0', 3, 'the search used up its budget'],
  ['malformed', 2, 'malformed: Cannot read history: line 2'],
  ['changed', 1, 'replay: '],
  ['other', 0, 'not replayed, and were judged by their recorded outputs'],
  ['other --json', 0, '"notReplayed":["a","b","c"]'],
  ['missing', 2, 'no such file'],
  ['empty', 2, 'no records'],
  ['a --html page', 2, '--html needs a trace. See:'],
  ['trace --skew soon', 2, 'Give a whole number'],
])('%s exits with %i', (args, status, text) => {
  expect(run(args)).toEqual({ status, output: expect.stringContaining(text) });
});

test('writes a trace in each format', () => {
  expect(run('trace --html page --out merged --shiviz log --mermaid diagram').status).toBe(0);
  expect(read('page')).toContain('<title>trace</title>');
  expect(read('merged')).toContain('"id":"a:1"');
  expect(read('log')).toContain('a {"a":1}');
  expect(read('diagram')).toContain('a->>b: prepare x');
});
