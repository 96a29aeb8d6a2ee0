/** A `stateFile` path that starts with `~`. */

import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { optionsFromEnv } from '../../../src/tools/env/index.ts';
import { isWindows } from '../../support/systems.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const stateFile = '~/.billing/state';
const { now } = Date;

let home: string;
let inHome: string;
let literal: string;

beforeEach(() => {
  home = temporaryFolder();
  inHome = join(home, '.billing/state');
  literal = join(home, 'release-1', stateFile);
  vi.stubEnv('HOME', home).stubEnv('USERPROFILE', home);
  runIn('release-1');
});

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

function runIn(release: string): void {
  mkdirSync(join(home, release));
  vi.spyOn(process, 'cwd').mockReturnValue(join(home, release));
}

/** Runs a peer with a clock that is `aheadMs` ahead. */
async function run(options: PeerOptions, aheadMs = 0) {
  vi.spyOn(Date, 'now').mockImplementation(() => now() + aheadMs);
  const warnings: string[] = [];
  const warn = (_: object, message: string) => warnings.push(message);
  const logger = { debug() {}, info() {}, warn, error: warn };
  await using peer = await createPeer({ ...options, logger });
  return { token: await peer.withLock('invoice:42', ({ token }) => token), warnings };
}

test('the file is in the home directory, so a new release keeps the tokens rising', async () => {
  const first = await run({ stateFile }, 600_000);
  runIn('release-2');
  const env = { LOCKMESH_STATE_FILE: stateFile, LOCKMESH_VOTERS: 'alone' };
  const second = await run(optionsFromEnv({}, env));
  expect(second.token).toBeGreaterThan(first.token);
  expect([existsSync(inHome), existsSync(literal), first.warnings]).toEqual([true, false, []]);
});

test('a file under the literal path stays in use, and a warning says to move it', async () => {
  const first = await run({ stateFile: literal }, 600_000);
  const second = await run({ stateFile });
  expect(second.token).toBeGreaterThan(first.token);
  expect(second.warnings).toContainEqual(expect.stringContaining(literal));
  expect(existsSync(inHome)).toBe(false);
});

test('if both files exist, the error names both, and neither changes', async () => {
  for (const path of [literal, inHome]) await run({ stateFile: path });
  const contents = () => [readFileSync(literal), readFileSync(inHome)];
  const before = contents();
  const error = await createPeer({ stateFile }).catch((thrown) => thrown);
  expect(error).toMatchObject({ code: 'ERR_CONFIG', field: 'stateFile' });
  for (const path of [literal, inHome]) expect(error.message).toContain(path);
  expect(contents()).toEqual(before);
});

test.skipIf(isWindows)('a link named ~ to the home directory is no conflict', async () => {
  symlinkSync(home, join(home, 'release-1', '~'), 'junction');
  const first = await run({ stateFile: literal }, 600_000);
  expect((await run({ stateFile })).token).toBeGreaterThan(first.token);
});

test.each(['~', '~ann/state'])('%s is rejected, because it is not expanded', async (path) => {
  const error = { code: 'ERR_CONFIG', field: 'stateFile' };
  await expect(createPeer({ stateFile: path })).rejects.toMatchObject(error);
});

test('an existing file with such a path stays in use', async () => {
  const first = await run({ stateFile: './~ann/state' }, 600_000);
  expect((await run({ stateFile: '~ann/state' })).token).toBeGreaterThan(first.token);
});

test('the error for an unusable home directory names stateFile', async () => {
  vi.stubEnv('HOME', 'ann').stubEnv('USERPROFILE', 'ann');
  const error = { field: 'stateFile', message: expect.stringContaining('Cannot expand ~') };
  await expect(createPeer({ stateFile })).rejects.toMatchObject(error);
});
