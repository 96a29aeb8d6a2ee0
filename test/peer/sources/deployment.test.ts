/** Which containers count as deployed, and which of their directories are rejected. */

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { mock } from 'node:test';
import { describe, expect, test } from 'vitest';
import { isKilledOften, stageOf } from '../../../src/peer/sources/deployment.ts';
import { findPrivateDirectory } from '../../../src/peer/sources/private-directory.ts';
import { checkShared } from '../../../src/peer/sources/unshared-directory.ts';

interface Container {
  readonly env?: NodeJS.ProcessEnv;
  /** Node's own flags. */
  readonly execArgv?: readonly string[];
  /** The arguments after `node` and its flags. */
  readonly args?: readonly string[];
  /** A path that is not on the overlay. */
  readonly mounted?: string;
  /** The root directory is born at 2,000. */
  readonly scriptChangedAt?: number;
  readonly proc?: Readonly<Record<string, string>>;
}

/** Any file that exists. */
const script = fs.realpathSync(process.execPath);
const layer = '1 0 0:1 / / rw - overlay overlay rw\n';

function stat(pid: number, parent: number, terminal = 0): string {
  return `${pid} (npm (a) start) S ${parent} 1 1 ${terminal} -1 4194560 0\n`;
}

/** By default, `use` runs as process 1 of a container, whose script came with the image. */
function inside<Result>(container: Container, use: () => Result): Result {
  const { env = {}, execArgv = [], args = [script], mounted, scriptChangedAt = 1_000 } = container;
  const proc: Container['proc'] = {
    'self/stat': stat(1, 0),
    'self/mountinfo': layer,
    ...container.proc,
  };
  const { readFileSync } = fs;
  const original = { argv: process.argv, env: process.env, execArgv: process.execArgv };
  Object.assign(process, { argv: ['node', ...args], env, execArgv });
  mock.method(os, 'hostname', () => 'billing');
  mock.method(fs, 'statfsSync', (path: string) => ({ type: path === mounted ? 1 : 0x794c7630 }));
  mock.method(fs, 'statSync', (path: string) => {
    if (path === '/') return { birthtimeMs: 2_000, ctimeMs: 9_000 };
    return { birthtimeMs: 0, mtimeMs: 0, ctimeMs: scriptChangedAt };
  });
  mock.method(fs, 'readFileSync', (path: string, encoding: 'utf8') => {
    return path.startsWith('/proc/') ? (proc[path.slice(6)] ?? '') : readFileSync(path, encoding);
  });
  syncBuiltinESMExports();
  try {
    return use();
  } finally {
    Object.assign(process, original);
    mock.reset();
    syncBuiltinESMExports();
  }
}

function expectStage(stage: ReturnType<typeof stageOf>, container: Container): void {
  expect(inside(container, stageOf), JSON.stringify(container)).toBe(stage);
}

function start(directory: string, container: Container = {}): void {
  inside(container, () => checkShared(directory, [findPrivateDirectory(directory)]));
}

function onVolume(name: string): Container {
  return { proc: { 'self/mountinfo': `${layer}2 1 8:1 /volumes/${name} /locks rw - ext4 x rw` } };
}

describe.runIf(process.platform === 'linux')('in a container', () => {
  test("a container's command is deployed", () => {
    expectStage('deployed', {});
    expectStage('deployed', { env: { NODE_ENV: 'staging', npm_lifecycle_event: 'devices' } });
    const proc = { 'self/stat': stat(9, 7), '7/stat': stat(7, 1), '1/stat': stat(1, 0) };
    expectStage('deployed', { proc });
  });

  test('production is deployed under any npm script', () => {
    const env = { NODE_ENV: 'production', npm_lifecycle_event: 'test' };
    expectStage('deployed', { env, mounted: '.' });
  });

  test('tests and development are not deployed', () => {
    for (const NODE_ENV of ['development', 'test'])
      expectStage('development', { env: { NODE_ENV } });
    for (const name of ['dev', 'start:dev', 'test_e2e'])
      expectStage('development', { env: { npm_lifecycle_event: name } });
    expectStage('development', { env: { NODE_TEST_CONTEXT: 'child-v8' } });
  });

  test('tests without a child process are not deployed', () => {
    expectStage('development', { execArgv: ['--test', '--test-isolation=none'] });
    expectStage('deployed', { args: [script, '--test'] });
  });

  test("the hooks of npm's test and dev scripts are not deployed", () => {
    for (const name of ['pretest', 'posttest', 'predev'])
      expectStage('development', { env: { npm_lifecycle_event: name } });
    for (const name of ['prestart', 'latest'])
      expectStage('deployed', { env: { npm_lifecycle_event: name } });
  });

  test('watch mode stops the listing of locks, except in a deployment, a pod or PM2', () => {
    const watched = { WATCH_REPORT_DEPENDENCIES: '1' };
    expect(inside({ env: watched, mounted: '.' }, isKilledOften)).toBe(true);
    expect(inside({ env: watched }, isKilledOften)).toBe(false);
    const signs = { NODE_ENV: 'production', KUBERNETES_SERVICE_HOST: '127.0.0.1', pm_id: '0' };
    for (const [name, value] of Object.entries(signs)) {
      const env = { ...watched, [name]: value };
      expect(inside({ env, mounted: '.' }, isKilledOften), name).toBe(false);
    }
  });

  test('code from outside the image is not deployed', () => {
    expectStage('unknown', { mounted: '.' });
    expectStage('unknown', { mounted: script });
    expectStage('unknown', { scriptChangedAt: 3_000 });
    expectStage('unknown', { args: [] });
  });

  test('a terminal or docker exec is not deployed', () => {
    expectStage('unknown', { proc: { 'self/stat': stat(1, 0, 34816) } });
    expectStage('unknown', { proc: { 'self/stat': stat(7, 1), '1/stat': stat(1, 0, 34816) } });
    expectStage('unknown', { proc: { 'self/stat': stat(7, 0) } });
    expectStage('unknown', { proc: { 'self/stat': '' } });
  });

  test('a host on an overlay is not deployed', () => {
    expectStage('unknown', { proc: { '2/comm': 'kthreadd\n' } });
  });

  test("a container's command is refused a private directory", () => {
    expect(() => start('/locks')).toThrow(
      /private to this container.*same lock.*NODE_ENV=development/,
    );
    expect(() => start('/locks', { env: { NODE_ENV: 'development' } })).not.toThrow();
  });

  test('production is not advised to change NODE_ENV', () => {
    expect(() => start('/locks', { env: { NODE_ENV: 'production' } })).toThrow(/to the CLI\.$/);
  });

  test('an anonymous volume is private', () => {
    const id = '3f'.repeat(32);
    for (const name of [id, `${id}/_data`])
      expect(() => start('/locks', onVolume(name))).toThrow(/anonymous.*same named volume/);
    expect(() => start('/locks', onVolume('billing_locks/_data'))).not.toThrow();
  });

  test("a service's directory is not named after the host", () => {
    expect(() => start('/var/lib/billing')).toThrow(
      /stops it before the new one starts.*os\.hostname/,
    );
    expect(() => start('/root/.locks/billing')).not.toThrow();
  });
});
