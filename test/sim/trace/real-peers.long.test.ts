/** The traces of peers on real sockets can be merged and checked. */

import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, expect, test } from 'vitest';
import type { TraceRecord } from '../../../src/peer/api/trace-record.ts';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { readTrace } from '../../../src/sim/trace/read-trace.ts';
import { isPeerEvent, type PeerEvent, type Trace } from '../../../src/sim/trace/trace-event.ts';
import { freePorts } from '../../support/free-ports.ts';
import { checkTrace } from '../../support/rule-checks/with-rules.ts';

const files = new Map<string, string[]>();
let trace: Trace = [];

beforeAll(async () => {
  const ids = ['a', 'b', 'c'];
  const ports = await freePorts(ids.length);
  const voters = Object.fromEntries(ids.map((id, at) => [id, `ws://127.0.0.1:${ports[at]}`]));
  const open = (id: string) => {
    const lines = files.get(id) ?? [];
    files.set(id, lines);
    return createPeer({
      id,
      voters,
      listen: { host: '127.0.0.1', port: ports[ids.indexOf(id)] ?? 0 },
      logger: false,
      trace: (record: TraceRecord) => lines.push(`${JSON.stringify(record)}\n`),
    });
  };
  const peers = await Promise.all(ids.map(open));
  await Promise.all(peers.map((peer) => peer.ready()));
  const turns = peers.map(async (peer) => {
    for (let count = 0; count < 10; count++) {
      const lock = await peer.acquire(['x', { name: 'y', mode: 'shared' }]);
      await lock.release();
    }
  });
  await Promise.all(turns);
  // The third peer restarts.
  const [first, , third] = peers;
  if (first === undefined || third === undefined) throw new Error('no peers');
  await third.close();
  await (await first.acquire('x')).release();
  const restarted = await open('c');
  await restarted.ready();
  await Promise.all([...peers, restarted].map((peer) => peer.close()));
  trace = readTrace(...[...files.values()].map((lines) => lines.join('')));
});

function steps(): readonly PeerEvent[] {
  return trace.filter(isPeerEvent);
}

test('every received frame is linked to its send event, and is ordered after it', () => {
  const places = new Map(trace.map(({ id }, index) => [id, index]));
  const heard = steps().filter((event) => event.type === 'step' && event.input.type === 'frame');
  expect(heard.length).toBeGreaterThan(100);
  for (const { id, cause, process } of heard) {
    expect(cause).not.toBeNull();
    expect(cause?.startsWith(`${process}:`)).toBe(false);
    expect(places.get(cause ?? '')).toBeLessThan(places.get(id) ?? 0);
  }
});

test('vector clocks count the events of each process, and respect causality', () => {
  const byId = new Map(steps().map((event) => [event.id, event]));
  for (const { clock, process, cause, sequence } of steps()) {
    expect(clock[process]).toBe(sequence);
    const before = cause === null ? undefined : byId.get(cause);
    for (const [other, count] of Object.entries(before?.clock ?? {})) {
      expect(clock[other]).toBeGreaterThanOrEqual(count);
    }
  }
  expect(new Set(steps().map(({ process }) => process))).toEqual(new Set(['a', 'b', 'c', 'c#2']));
});

test('the replay reproduces every output, and finds no violation', () => {
  const { findings, unjudged, compared, grants } = checkTrace(trace);
  expect({ findings, unjudged }).toEqual({ findings: [], unjudged: [] });
  expect(compared).toBe(steps().filter(({ type }) => type === 'step').length);
  expect(grants).toBe(31);
});

test('two simultaneous holders are detected by the wall clocks of their peers', async () => {
  // Two separate single-peer meshes, whose traces are checked as one mesh.
  const texts = await Promise.all(
    ['a', 'b'].map(async (id) => {
      const lines: string[] = [];
      const told = (record: TraceRecord) => lines.push(`${JSON.stringify(record)}\n`);
      const peer = await createPeer({ id, voters: { [id]: '' }, logger: false, trace: told });
      const lock = await peer.acquire('x');
      await sleep(300);
      await lock.release();
      await peer.close();
      return lines.join('');
    }),
  );
  const { findings } = checkTrace(readTrace(...texts));
  expect(findings.map(({ check }) => check)).toContain('exclusion');
  expect(checkTrace(readTrace(...texts), { clockSkew: 1_000 }).findings).not.toContainEqual(
    expect.objectContaining({ check: 'exclusion' }),
  );
});
