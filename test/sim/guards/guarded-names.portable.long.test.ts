/**
 * Each guarded API is blocked inside a run, however it was imported, and works outside a run.
 */

import childProcess, { execFile, fork, spawn } from 'node:child_process';
import * as crypto from 'node:crypto';
import { createHmac, randomBytes, randomInt, randomUUID, timingSafeEqual } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import fs, { readFile, readFileSync } from 'node:fs';
import * as fsPromises from 'node:fs/promises';
import http from 'node:http';
import https from 'node:https';
import { createRequire } from 'node:module';
import net, { connect } from 'node:net';
import * as timers from 'node:timers';
import { setImmediate as nextTurn, scheduler, setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { BroadcastChannel as Channel, Worker } from 'node:worker_threads';
import { gzip } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { guardedNames } from '../../../src/sim/guards/guarded-names.ts';
import { installGuards, runGuarded } from '../../../src/sim/guards/guards.ts';
import { runOn } from '../../../src/sim/world/run-context.ts';
import { refusal } from './refusals.ts';

/** A reference taken before the guards, like that of a test runner that prints times in a run. */
const EarlierDate = Date;

const clock = { timeOrigin: 7, wall: () => 7, monotonic: () => 0, sleep: () => {} };
const atSeven = <T>(call: () => T): T => runGuarded(() => runOn(clock, call));

let undo = () => {};

beforeEach(() => {
  undo = installGuards();
});

afterEach(() => {
  undo();
});

/** Outside a run, none of these calls leaves anything behind or opens a port. */
const calls: readonly (readonly [label: string, call: () => unknown])[] = [
  ['process.hrtime', () => process.hrtime()],
  ['process.hrtime.bigint', () => process.hrtime.bigint()],
  ['process.uptime', () => process.uptime()],
  ['Math.random', () => Math.random()],
  ['crypto.randomUUID', () => globalThis.crypto.randomUUID()],
  ['crypto.randomUUID', () => randomUUID()],
  ['crypto.getRandomValues', () => globalThis.crypto.getRandomValues(new Uint8Array(1))],
  ['crypto.getRandomValues', () => crypto.webcrypto.getRandomValues(new Uint8Array(1))],
  ['crypto.randomBytes', () => randomBytes(1)],
  ['crypto.randomBytes', () => crypto.randomBytes(1)],
  ['crypto.randomInt', () => randomInt(9)],
  ['crypto.randomFillSync', () => crypto.randomFillSync(new Uint8Array(1))],
  ['crypto.randomFill', () => crypto.randomFill(new Uint8Array(1), () => {})],
  ['crypto.scrypt', () => crypto.scrypt('a', 'b', 8, () => {})],
  ['crypto.subtle.digest', () => crypto.subtle.digest('SHA-256', new Uint8Array(1))],
  ['setTimeout', () => clearTimeout(setTimeout(() => {}, 0))],
  ['setInterval', () => clearInterval(setInterval(() => {}, 0))],
  ['setImmediate', () => clearImmediate(setImmediate(() => {}))],
  ['setTimeout', () => clearTimeout(timers.setTimeout(() => {}, 0))],
  ['timersPromises.setTimeout', () => sleep(0)],
  ['timersPromises.setTimeout', () => promisify(setTimeout)(0)],
  ['timersPromises.setImmediate', () => nextTurn()],
  ['timersPromises.scheduler.wait', () => scheduler.wait(0)],
  ['fetch', () => fetch('data:,hello')],
  ['net.Socket#connect', () => connect('/no/such/pipe').on('error', () => {})],
  ['net.Socket#connect', () => new net.Socket().on('error', () => {}).connect('/no/such/pipe')],
  [
    'net.Server#listen',
    () =>
      http
        .createServer()
        .listen('/no/such/pipe')
        .on('error', () => {}),
  ],
  ['net.Socket#connect', () => http.get({ socketPath: '/no/such/pipe' }).on('error', () => {})],
  ['net.Socket#connect', () => http.request({ socketPath: '/no' }).on('error', () => {})],
  ['tls.connect', () => https.get({ socketPath: '/no/such/pipe' }).on('error', () => {})],
  ['dgram.createSocket', () => createSocket('udp4').close()],
  ['dns.promises.lookup', () => lookup('127.0.0.1')],
  ['new Worker', () => new Worker('', { eval: true })],
  ['new MessageChannel', () => new MessageChannel().port1.close()],
  ['new BroadcastChannel', () => new Channel('guards').close()],
  ['childProcess.spawn', () => spawn(process.execPath, ['--version'])],
  ['childProcess.execFile', () => execFile(process.execPath, ['--version'])],
  ['childProcess.fork', () => fork('no-such.js', { silent: true })],
  ['childProcess.execFileSync', () => childProcess.execFileSync(process.execPath, ['--version'])],
  ['fs.readFile', () => readFile('package.json', () => {})],
  ['fs.promises.readFile', () => fsPromises.readFile('package.json')],
  ['fs.promises.readFile', () => fs.promises.readFile('package.json')],
  ['zlib.gzip', () => gzip('a', () => {})],
];

describe('in a run', () => {
  test.each(calls)('%s is blocked', (label, call) => {
    expect(refusal(call).call).toBe(label);
  });

  test('every guarded API in this Node version is blocked', () => {
    const names = guardedNames().filter(({ owner, property }) => Reflect.has(owner, property));
    expect(names.length).toBeGreaterThan(150);
    for (const { owner, property } of names) {
      const found: unknown = Reflect.get(owner, property);
      if (typeof found !== 'function') throw new Error(`${property} is no function`);
      expect(refusal(() => Reflect.apply(found, owner, [])).code).toBe('ERR_SIM_REAL_WORLD');
    }
  });

  test('named imports in modules that Node itself has loaded are blocked', async () => {
    const source = 'import { randomBytes } from "node:crypto"; export default () => randomBytes(1)';
    const { default: roll } = await import(/* @vite-ignore */ `data:text/javascript,${source}`);
    expect(refusal(roll).call).toBe('crypto.randomBytes');
    const required = createRequire(import.meta.url)('node:crypto');
    expect(refusal(() => required.randomBytes(1)).call).toBe('crypto.randomBytes');
  });

  test('a Date with explicit arguments is still allowed', () => {
    atSeven(() => {
      const date = new Date(86_400_000);
      expect(date.toISOString()).toBe('1970-01-02T00:00:00.000Z');
      expect(date).toBeInstanceOf(Date);
      expect(date.constructor).toBe(Date);
      expect(Date.UTC(1970, 0, 2)).toBe(86_400_000);
      expect(Date.parse('1970-01-02')).toBe(86_400_000);
      expect(new Date(1970, 0)).toEqual(new Date('1970-01-01T00:00:00'));
    });
  });

  test('a subclass of Date works, and uses the simulated clock', () => {
    class Day extends Date {}
    const day = runGuarded(() => new Day(0));
    expect(day).toBeInstanceOf(Day);
    expect(day).toBeInstanceOf(Date);
    expect(atSeven(() => new Day())).toStrictEqual(new Day(7));
    expect(atSeven(() => Reflect.construct(new Date(0).constructor, []))).toEqual(new Date(7));
  });

  test('APIs that need no real time, randomness or async I/O keep working', async () => {
    await runGuarded(async () => {
      const proof = createHmac('sha256', 'key').update('text').digest();
      expect(timingSafeEqual(proof, Uint8Array.from(proof))).toBe(true);
      const controller = new AbortController();
      controller.abort();
      expect(AbortSignal.any([controller.signal]).aborted).toBe(true);
      expect(structuredClone({ a: [1] })).toEqual({ a: [1] });
      expect(readFileSync('package.json', 'utf8')).toContain('lockmesh');
      await new Promise<void>((resolve) => process.nextTick(resolve));
      await new Promise<void>((resolve) => queueMicrotask(resolve));
      clearTimeout(undefined);
    });
  });

  test('a reference to Date taken before the guards reads the real clock', () => {
    expect(atSeven(() => EarlierDate.now())).toBeGreaterThan(7);
    expect(runGuarded(() => new EarlierDate())).toBeInstanceOf(Date);
  });
});

describe('outside a run', () => {
  test.each(calls)('%s works', async (_, call) => {
    await call();
  });

  test('guards look like the functions that they replace', () => {
    expect(setTimeout).toBe(timers.setTimeout);
    expect(setTimeout.name).toBe('setTimeout');
    expect(Date.length).toBe(7);
    expect(new Date()).toBeInstanceOf(Date);
    expect(Date.now()).toBeGreaterThan(0);
    expect(performance.now()).toBeGreaterThan(0);
    expect(AbortSignal.timeout(0).aborted).toBe(false);
    expect(typeof Date()).toBe('string');
    expect(typeof process.hrtime.bigint()).toBe('bigint');
  });
});
