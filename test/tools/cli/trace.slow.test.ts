/** What `lockmesh trace` prints and writes, and its exit codes. */

import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createPeer } from '../../../src/peer/index.ts';
import { formatHistory, formatTrace } from '../../../src/sim/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const cwd = fs.mkdtempSync(join(tmpdir(), 'lockmesh-trace-'));
const program = resolve('dist/package/cli.cjs');
const write = (name: string, data: Buffer | string) => fs.writeFileSync(join(cwd, name), data);
const read = (name: string): string => fs.readFileSync(join(cwd, name), 'utf8');

/** With a heap of 128 MB, the limit is about 9 MB. */
function run(args: string, source = 'cat a') {
  const line = `${source} | "$0" --max-old-space-size=128 "$1" trace ${args}`;
  const argv = ['-c', line, process.execPath, program];
  const { status, stdout, stderr } = spawnSync('sh', argv, { cwd });
  return { status, output: `${stdout}${stderr}` };
}

function answer(status: number, text: string) {
  return { status, output: expect.stringContaining(text) };
}

/** The trace of a single-peer mesh. */
async function record(grants: number): Promise<string> {
  const lines: string[] = [];
  const trace = (each: object) => lines.push(`${JSON.stringify(each)}\n`);
  const peer = await createPeer({ logger: false, trace });
  for (let at = 0; at < grants; at += 1) await (await peer.acquire(`é${at % 100}`)).release();
  await peer.close();
  return lines.join('');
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
  write('real', await record(3));
  write('tail', read('real').replace(/.*\n/, ''));
  write('cut', read('real').slice(0, -20));
  write('failed', `${read('trace')}{"type":"violation","at":9,"check":"rest","message":"mine"}\n`);
  write('packed', gzipSync(read('real')));
  write('latin1', Buffer.from(read('real'), 'latin1'));
  write('wide', Buffer.from(read('real'), 'utf16le'));
  write('first', gunzipSync(fs.readFileSync('test/sim/stored/7da2199/peers.ndjson.gz')));
});

afterAll(() => fs.rmSync(cwd, { recursive: true }));

test.each([
  ['trace --check --skew 5', 0, '1 grants checked: no problems found'],
  ['trace --without tokens', 0, 'tokens, because of --without'],
  ['trace --html drawn', 0, 'The trace was not checked'],
  ['tail', 3, 'inconclusive because records are missing'],
  ['cut', 0, 'Skipped: cut: line 11 is truncated'],
  ['failed', 1, 'rest: mine'],
  ['failed empty --json', 1, '"check":"rest"'],
  ['first', 0, '18 grants checked: no problems found in the checked parts'],
  ['packed', 2, 'packed: line 1 is not UTF-8. If the file is compressed, decompress it'],
  ['latin1', 2, 'is not UTF-8'],
  [
    'real --to 2020-01-01T00:00Z',
    2,
    'no records in the selected time range. They cover the period from 20',
  ],
  ['real --from 14:05', 2, 'Expected a timestamp'],
  ['real --from 2026-02-30T00:00', 2, 'Expected a timestamp'],
  ['real --from 2026-01-02T00:00 --to 2026-01-01T00:00', 2, 'must not be later'],
  ['--html --check real', 2, 'Expected the name of an output file'],
  ['changed --check --json', 1, '{"findings":[{"check":"replay"'],
  ['- b --model semaphore:2', 0, 'OK for model semaphore:2: 2 operations'],
  ['a b --json', 1, '{"verdict":"illegal"'],
  ['a b --budget 0', 3, 'the search reached its limit'],
  ['malformed', 2, 'malformed: Cannot read history: line 2'],
  ['changed', 1, 'replay: '],
  ['other', 0, 'not be replayed, so only their recorded outputs were checked'],
  ['other --json', 0, '"notReplayed":["a","b","c"]'],
  ['missing', 2, 'no such file'],
  ['empty', 2, 'no records'],
  ['a --html page', 2, '--html only applies to traces. See:'],
  ['trace --skew soon', 2, 'Expected a duration'],
  ['trace --skew 1.5s', 0, 'no problems found'],
  ['real ./real', 2, './real is listed twice'],
  ['a a', 2, 'a is listed twice'],
  ['real --html -', 2, 'Expected the name of an output file'],
])('%s exits with %i', (args, status, text) => {
  expect(run(args)).toEqual(answer(status, text));
});

test('writes each format with mode 0600, and can overwrite its own output', () => {
  const args = 'trace --html page --out merged --mermaid diagram';
  expect([run(args).status, run(args).status]).toEqual([0, 0]);
  for (const name of ['page', 'merged', 'diagram']) {
    expect(fs.statSync(join(cwd, name)).mode & 0o777).toBe(0o600);
  }
  expect(read('page')).toContain('<title>trace</title>');
  expect(read('merged')).toContain('"id":"a:1"');
  expect(read('diagram')).toContain('a->>b: prepare x');
});

test('a world-readable output file becomes private', () => {
  write('public', 'old');
  fs.chmodSync(join(cwd, 'public'), 0o644);
  expect(run('trace --html public').status).toBe(0);
  expect(fs.statSync(join(cwd, 'public')).mode & 0o777).toBe(0o600);
});

test.each([
  ['trace', 'No violations'],
  ['changed', 'A check failed'],
  ['trace --without exclusion', 'Not fully checked'],
])('the HTML page for %s shows "%s"', (args, label) => {
  run(`${args} --check --html judged`);
  expect(read('judged')).toContain(`>${label}<`);
});

describe.each(['html', 'out', 'mermaid'])('--%s', (flag) => {
  test.each([
    ['real', 'trace', 'is a recording'],
    ['a', 'trace', 'is a recording'],
    ['packed', 'trace', 'may be a recording'],
    ['wide', 'trace', 'may be a recording'],
    ['./trace', 'trace', 'is also an input'],
    ['trace', '- <trace', 'is also an input'],
  ])('does not overwrite %s if it reads %s', (name, input, why) => {
    const before = read(name);
    expect(run(`--${flag} ${name} ${input}`)).toEqual(answer(2, why));
    expect(read(name)).toBe(before);
  });
});

test.each([
  ['--html trace real', 'is a recording'],
  ['--out trace real', 'is a recording'],
  ['real --out twice --html twice', 'which is also the output of --out'],
])('%s is rejected', (args, why) => {
  expect(run(args)).toEqual(answer(2, why));
});

test.each(['real', 'a'])('%s reads the same with a BOM and any line ending', (name) => {
  const clean = run(name);
  for (const ending of ['\r\n', '\r']) {
    write('saved', `\uFEFF${read(name).replaceAll('\n', ending)}`);
    expect(run('saved')).toEqual(clean);
  }
});

test('a CRLF that spans two chunks ends one line', () => {
  write('saved', `${' '.repeat(65_535)}\r\n{}\r\n`);
  expect(run('saved')).toEqual(answer(2, 'line 2:'));
});

test.each(['real', 'a'])('%s is rejected in UTF-16, with or without a BOM', (name) => {
  const little = Buffer.from(`\uFEFF${read(name)}`, 'utf16le');
  const big = Buffer.from(little).swap16();
  for (const bytes of [little, little.subarray(2), big, big.subarray(2)]) {
    write('saved', bytes);
    expect(run('saved')).toEqual({ status: 2, output: expect.stringMatching(/UTF-16.*UTF-8/) });
  }
});

test.each([
  ['the end of the file', ''],
  ['NUL bytes', '\0\0\0'],
  ['a restart', '\n\n'],
])('a record that is truncated inside a character and followed by %s is skipped', (_, after) => {
  const bytes = Buffer.from(read('real'));
  write(
    'saved',
    Buffer.concat([bytes.subarray(0, bytes.lastIndexOf('é') + 1), Buffer.from(after)]),
  );
  expect(run('saved')).toEqual(answer(0, 'is truncated'));
});

test('a name may contain the replacement character', () => {
  write('saved', read('a').replace('"x"', '"\uFFFD"'));
  expect(run('saved')).toEqual(run('a'));
});

describe('large input', () => {
  const refusal = answer(2, '--from and --to');

  test.each([
    ['endless records', 'yes "$(sed -n 2p real)"', '-'],
    ['endless empty lines', 'yes ""', '-'],
    ['one endless line', 'cat /dev/zero', '-'],
    ['one endless line with --from', 'cat /dev/zero', '- --from 2026-01-01T00:00'],
    ['too many lines', 'yes | head -n 1000000', '-'],
    ['too many processes', 'yes "$(head -n 1 real)" | head -n 5000', '-'],
  ])('is rejected with a suggested fix: %s', (_, source, args) => {
    expect(run(args, source)).toEqual(refusal);
  });

  test('a 1 GB file is rejected by its size', () => {
    write('full', '');
    fs.truncateSync(join(cwd, 'full'), 1_000_000_000);
    expect(run('full')).toEqual(
      answer(2, 'Cannot read full: the input is too large for the heap (limit: 11 MB)'),
    );
  });

  test('a trace is processed whole within the limit, and by time range beyond it', async () => {
    const within = await record(17_000);
    expect(within.length).toBeGreaterThan(8_500_000);
    write('within', within);
    const checked = run('within --check --html large.html --out large.out');
    expect(checked).toEqual(answer(0, '17000 grants checked: no problems found'));
    expect(read('large.out').match(/\n/g)?.length).toBe(within.match(/\n/g)?.length);

    const longAgo = within.replace(/"wall":\d+/g, '"wall":1');
    write('beyond', longAgo.repeat(3) + read('real'));
    expect(run('beyond')).toEqual(refusal);
    expect(run('beyond --from 2025-01-01T00:00')).toEqual(answer(0, '3 grants checked'));
    const last = /"wall":(\d+)/.exec(within.split('\n').at(-1_000) ?? '')?.[1];
    expect(run(`within --from ${last}`)).toEqual(
      answer(3, 'only their recorded outputs were checked'),
    );
  });
});
