/**
 * The `trace` option: what a peer records, where the records go, and what happens if they cannot be
 * written.
 */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { PeerWarning } from '../../../src/peer/api/events.ts';
import type { TraceRecord } from '../../../src/peer/api/trace-record.ts';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { Tracer } from '../../../src/peer/trace/tracer.ts';
import { Node } from '../../../src/protocol/node.ts';
import { warningsOf } from '../../support/waiting.ts';
import { meshOfThree } from '../../support/world.ts';

let folder = '';

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'lockmesh-trace-'));
});

afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

function linesOf(path: string): TraceRecord[] {
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as TraceRecord);
}

async function lockOnce(trace: Parameters<typeof createPeer>[0]): Promise<PeerWarning[]> {
  const warnings: PeerWarning[] = [];
  const peer = await createPeer({ logger: false, ...trace });
  peer.on('warning', (warning) => warnings.push(warning));
  const lock = await peer.acquire('x');
  await lock.release();
  await peer.close();
  // Events are emitted starting in the turn after the peer was created.
  await nextTurn();
  return warnings;
}

function mutableListsIn(value: unknown): unknown[] {
  if (typeof value !== 'object' || value === null) return [];
  const inner = Object.values(value).flatMap(mutableListsIn);
  return Array.isArray(value) && !Object.isFrozen(value) ? [value, ...inner] : inner;
}

describe('a function', () => {
  test('receives each step, numbered, from the start of the core to its end', async () => {
    const records: TraceRecord[] = [];
    await lockOnce({ trace: (record) => records.push(record) });
    expect(records[0]).toMatchObject({ type: 'start', peer: 'local', sequence: 1, version: 3 });
    expect(records.at(-1)).toMatchObject({ type: 'end', error: null, input: null });
    expect(records.map(({ sequence }) => sequence)).toEqual(records.map((_, index) => index + 1));
    const outputs = records.flatMap((record) => (record.type === 'step' ? record.outputs : []));
    expect(outputs.map(({ type }) => type)).toContain('granted');
  });

  test('receives everything that is needed to replay the core', async () => {
    const records: TraceRecord[] = [];
    await lockOnce({ trace: (record) => records.push(record) });
    const [start, ...rest] = records;
    if (start?.type !== 'start') throw new Error('no start');
    const node = new Node(start.options, start as never);
    for (const record of rest) {
      if (record.type !== 'step') continue;
      expect(node.step(record.input, record as never)).toEqual(record.outputs);
    }
    expect(rest.length).toBeGreaterThan(2);
  });

  test('receives no mutable array that is shared with a different mesh', async () => {
    async function listsOfHandOver(): Promise<unknown[]> {
      const records: TraceRecord[] = [];
      const take = (record: TraceRecord): void => void records.push(record);
      const watcher = new Tracer({ take, onTrouble() {}, async close() {} });
      const { world, a, b } = await meshOfThree({}, { watcher });
      await world.run(Promise.all([a, b].map((peer) => peer.locks.request('x', () => {}))));
      return records.flatMap(mutableListsIn);
    }
    const first = new Set(await listsOfHandOver());
    const second = await listsOfHandOver();
    expect(second.length).toBeGreaterThan(0);
    expect(second.filter((list) => first.has(list))).toEqual([]);
  });

  test('may throw or reject: the peer warns and continues', async () => {
    const broken = (): never => {
      throw new Error('no room');
    };
    for (const trace of [broken, async () => broken()]) {
      const warnings = await lockOnce({ trace });
      expect(warnings.map(({ type }) => type)).toContain('trace');
      expect(warnings[0]?.message).toBe("This peer's trace is incomplete: no room");
    }
  });
});

describe('a file', () => {
  test('has one line per record after close(), and a later peer appends to it', async () => {
    const path = join(folder, 'a.ndjson');
    await lockOnce({ trace: path });
    const count = linesOf(path).length;
    expect(linesOf(path).at(-1)).toMatchObject({ type: 'end' });
    await lockOnce({ trace: path });
    expect(linesOf(path)[count]).toMatchObject({ type: 'start', sequence: 1 });
  });

  test('that cannot be opened is a configuration error', async () => {
    const creating = createPeer({ trace: join(folder, 'none', 'a.ndjson'), logger: false });
    await expect(creating).rejects.toMatchObject({ code: 'ERR_CONFIG', field: 'trace' });
  });

  test('does not grow beyond traceFileBytesMax, counted in bytes', async () => {
    const path = join(folder, 'a.ndjson');
    const peer = await createPeer({
      ...{ trace: path, logger: false, limits: { traceFileBytesMax: 65_536 } },
    });
    const warnings = warningsOf(peer);
    for (let count = 0; count < 400; count++) await (await peer.acquire('請求書')).release();
    await peer.close();
    expect(readFileSync(path).length).toBeLessThanOrEqual(65_536);
    expect(linesOf(path).length).toBeGreaterThan(50);
    expect(warnings.map(({ type }) => type)).toEqual(['trace']);
  });
});

describe('a stream', () => {
  test.each([false, true])(
    'that does not drain loses records (objects: %s)',
    async (objectMode) => {
      const stuck = new Writable({ objectMode, write: () => {} });
      const limits = { traceBacklogBytesMax: 65_536 };
      const peer = await createPeer({ trace: stuck, logger: false, limits });
      const warnings = warningsOf(peer);
      for (let count = 0; count < 400; count++) await (await peer.acquire('x')).release();
      await peer.close();
      await nextTurn();
      expect(stuck.writableLength).toBeLessThan(objectMode ? 200 : 70_000);
      expect(warnings.map(({ type }) => type)).toEqual(['trace']);
    },
  );

  test('that fails causes a warning, and does not crash the process', async () => {
    const failing = new Writable({
      write: (_chunk, _encoding, done) => done(new Error('broken pipe')),
    });
    const warnings = await lockOnce({ trace: failing });
    expect(warnings.map(({ message }) => message)).toEqual([
      "This peer's trace is incomplete: broken pipe",
    ]);
  });
});

test('any other value for trace is rejected', async () => {
  const creating = createPeer({ trace: 7 as never, logger: false });
  await expect(creating).rejects.toThrow(
    'Cannot create peer: trace must be a file path, a stream or a function, received 7',
  );
});
