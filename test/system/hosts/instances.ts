/** Checks the behavior of two instances of project/service.mjs in one host environment. */

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { until } from '../../support/until.ts';
import { place } from '../install/place.ts';
import { withCleanUp } from '../processes/clean-up.ts';
import { assertWaitedForLease } from '../processes/in-use.ts';
import type { Host } from './hosts.ts';
import { install } from './projects.ts';

const withoutTelemetry = {
  DENO_NO_UPDATE_CHECK: '1',
  DO_NOT_TRACK: '1',
  NEXT_TELEMETRY_DISABLED: '1',
  PM2_DISABLE_VERSION_CHECK: 'true',
  PM2_DISCRETE_MODE: 'true',
  YARN_ENABLE_TELEMETRY: '0',
};

export async function checkInstances(host: Host): Promise<void> {
  const cwd = await install(host.project);
  const folder = mkdtempSync(join(place, 'run-'));
  const env = {
    ...withoutTelemetry,
    PATH: [join(cwd, 'node_modules/.bin'), dirname(process.execPath), process.env.PATH].join(':'),
    PM2_HOME: join(folder, 'pm2'),
    RUN_FOLDER: folder,
  };
  if (host.build) await promisify(execFile)('unshare', isolate(host.build), { cwd, env });
  writeFileSync(join(folder, 'notes'), '');
  const notes = () => readFileSync(join(folder, 'notes'), 'utf8');
  const shell = spawn('unshare', isolate(`${host.start}; wait`), { cwd, env });
  let log = '';
  for (const stream of [shell.stdout, shell.stderr]) stream.on('data', (text) => (log += text));
  const end = () => shell.kill('SIGKILL');
  await withCleanUp(end, async () => {
    try {
      await until(
        'an instance finishes',
        () => notes().includes(' ends\n') || shell.exitCode !== null,
        40_000,
      );
      checkNotes(notes());
      checkWaits(notes(), host);
      for (const id of ['a', 'b'])
        assert.ok(existsSync(join(folder, `${id}.state`)), 'No state file');
      for (const part of [/"type":"two-voters"/, host.shows]) {
        if (part) await until(`the log has ${part}`, () => part.test(log));
      }
    } catch (error) {
      throw new Error(`${error}\nThe notes:\n${notes()}The log:\n${log.slice(-6_000)}`);
    }
  });
}

/**
 * The arguments for `unshare`. The script has only its own loopback, so all ports are free, and no
 * request leaves the machine. All its processes end with `unshare`, also the daemon of PM2.
 */
function isolate(script: string): string[] {
  const namespaces = ['--net', '--pid', '--mount-proc', '--kill-child'];
  return [...namespaces, 'sh', '-ec', `ip link set lo up; ${script}`];
}

/** The lease is far longer than 10 s, so a lock in use waits for the maximum. */
function checkWaits(notes: string, { isTestRunner }: Host): void {
  const waits = [...notes.matchAll(/^b has waited for \S+ (\d+)/gm)].map(([, ms]) => Number(ms));
  assert.equal(waits.length, 2, 'A takeover is missing');
  for (const ms of waits) {
    if (isTestRunner) assert.ok(ms < 5_000, `In a test runner, a lock has waited ${ms} ms`);
    else assertWaitedForLease(ms);
  }
}

function checkNotes(notes: string): void {
  const find = (pattern: string) => [...notes.matchAll(new RegExp(`^${pattern}`, 'gm'))];
  assert.ok(find('. fails').length === 0, 'A step has failed');
  assert.ok(find('b ends').length === 1, 'The host has exited too early');
  assert.equal(find('. imports the plugin').length, 4, 'An import is missing');
  for (const [lock, turns] of Object.entries({ 'folder-a': 6, 'folder-b': 6, tcp: 4 })) {
    const steps = find(`(. (takes|leaves)) ${lock}`).map(([, step]) => `${step};`);
    const inTurns = new RegExp(`^((.) takes;\\2 leaves;){${turns}}$`);
    assert.match(steps.join(''), inTurns, `The turns of "${lock}" overlap, or one is missing`);
    const tokens = find(`. takes ${lock} (.*)`).map(([, token]) => Number(token));
    const rise = tokens.every((token, at) => token > (tokens[at - 1] ?? 0));
    assert.ok(rise, `The tokens of "${lock}" do not increase`);
    const results = find(`. shares ${lock} (.*)`).map(([, result]) => result);
    assert.match(results.join(), /^(8000 of [ab]),\1$/, 'The instances share no result');
    assert.equal(find(`. runs ${lock} .*`).length, 1, 'The scheduled job did not run exactly once');
  }
}
