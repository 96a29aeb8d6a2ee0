/** A peer runs standalone only if nothing suggests that it was meant to share its locks. */

import { afterEach, describe, expect, test, vi } from 'vitest';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { optionsFromEnv } from '../../../src/tools/env/index.ts';
import { runUnderPm2 } from '../../support/pm2-instance.ts';
import { isWindows } from '../../support/systems.ts';
import { unsafeSetupCases } from './unsafe-setup-cases.ts';

const secret = '5be1f0c2a7d94e38b6015c9f7a2d8e43';
const alone = { LOCKMESH_VOTERS: 'alone' };

afterEach(() => {
  vi.unstubAllEnvs();
});

async function takeLock(options?: PeerOptions): Promise<string> {
  await using peer = await createPeer(options);
  return await peer.withLock('invoice:42', () => 'held');
}

test.for(Object.entries(unsafeSetupCases))('%s', ([name, run], { skip }) => {
  skip(isWindows && name.includes('release'), 'Wine cannot create the link');
  run();
});

test.each<[object, string]>([
  [{ discover: undefined }, 'discover'],
  [{ discover: undefined, secret, listen: { port: 0 } }, 'discover'],
  [{ discover: undefined, voters: undefined }, 'discover'],
  [{ voters: undefined }, 'voters'],
  [{ id: 'a', voters: undefined, secret }, 'voters'],
])('%o is rejected, with the danger and the fix', async (options, field) => {
  const message = expect.stringMatching(
    `"${field}" option is undefined.* same lock.* environment variable.*LOCKMESH_VOTERS=alone`,
  );
  await expect(createPeer(options)).rejects.toMatchObject({ code: 'ERR_CONFIG', field, message });
});

test.each(['', ' ', 'undefined', null, false])('the value %j is rejected', async (value) => {
  for (const field of ['discover', 'voters']) {
    const options: object = { [field]: value, ...(field === 'voters' && { id: 'a' }) };
    await expect(createPeer(options)).rejects.toMatchObject({ code: 'ERR_CONFIG', field });
  }
});

test.each<[string, PeerOptions | undefined]>([
  ['no options', undefined],
  ['unrelated options', { lease: 5_000, stateFile: undefined }],
  ['itself as the only voter', { discover: undefined, id: 'a', voters: { a: '' } }],
  ['LOCKMESH_VOTERS=alone', optionsFromEnv({}, alone)],
  ['LOCKMESH_VOTERS=Alone', optionsFromEnv({ voters: { a: '' } }, { LOCKMESH_VOTERS: 'Alone' })],
  ['a copy of those options', { ...optionsFromEnv({ discover: undefined }, alone) }],
])('a peer with %s takes a lock', async (_, options) => {
  expect(await takeLock(options)).toBe('held');
});

test('LOCKMESH_VOTERS=alone permits an undefined discover', async () => {
  vi.stubEnv('LOCKMESH_VOTERS', 'alone');
  expect(await takeLock({ discover: undefined })).toBe('held');
});

describe("in PM2's fork mode", () => {
  test('one of several instances needs discover', async () => {
    runUnderPm2(2);
    const message = expect.stringContaining('PM2 worker');
    await expect(createPeer()).rejects.toMatchObject({ code: 'ERR_CONFIG', message });
  });

  test('a script that an instance has started takes a lock', async () => {
    runUnderPm2(2, '/srv/billing/script.js');
    expect(await takeLock()).toBe('held');
  });

  test('the only instance takes a lock', async () => {
    runUnderPm2(1);
    expect(await takeLock()).toBe('held');
  });

  test('an instance with LOCKMESH_VOTERS=alone takes a lock', async () => {
    runUnderPm2(2);
    expect(await takeLock(optionsFromEnv({}, alone))).toBe('held');
  });
});
