/** Setups that could give a lock two holders or lower a token. */

import { mkdirSync, realpathSync, symlinkSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { requireLongSecret } from '../../../src/peer/options/resolve-access.ts';
import { checkStandalone } from '../../../src/peer/options/standalone.ts';
import { stateFileOf } from '../../../src/peer/options/state-file-path.ts';
import { checkPlatform } from '../../../src/peer/sources/dns-name.ts';
import { findReleaseDirectory } from '../../../src/peer/sources/release-directory.ts';
import { checkShared } from '../../../src/peer/sources/unshared-directory.ts';
import { isWindows } from '../../support/systems.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test('an undefined discover is rejected', () => {
  expect(() => checkStandalone({ discover: undefined }, 'unknown')).toThrow(
    expect.objectContaining({ code: 'ERR_CONFIG' }),
  );
});

test('a deployed peer needs discover', () => {
  expect(() => checkStandalone({}, 'deployed', {})).toThrow(/is deployed/);
});

test('a peer with a secret needs discover', () => {
  expect(() => checkStandalone({ secret: 'changeme' }, 'unknown', {})).toThrow(
    /"secret" option is set/,
  );
});

test('an ignored discovery variable is rejected', () => {
  expect(() => checkStandalone({}, 'unknown', { LOCKMESH_DISCOVER: '~/.locks' })).toThrow(
    /optionsFromEnv/,
  );
});

test('a Swarm name is rejected', () => {
  expect(() => checkPlatform({ name: 'tasks.a', port: 7400 }, () => ['127.0.0.11'])).toThrow(
    /Swarm/,
  );
});

test('a Consul name is rejected', () => {
  expect(() => checkPlatform({ name: 'a.service.consul', port: 7400 })).toThrow(/Consul/);
});

test('a reachable port rejects a short secret', () => {
  const access = { isInsecure: false, listen: { port: 7400 }, secrets: ['changeme'], tls: null };
  expect(() => requireLongSecret(access)).toThrow(/16 characters/);
});

// Wine cannot create the link.
test.skipIf(isWindows)('production rejects a directory in one release', () => {
  const root = realpathSync(temporaryFolder());
  const directory = join(root, 'releases/1/locks');
  mkdirSync(directory, { recursive: true });
  symlinkSync(join(root, 'releases/1'), join(root, 'current'), 'junction');
  const findings = [findReleaseDirectory(directory)];
  expect(() => checkShared(directory, findings, { NODE_ENV: 'production' })).toThrow(/the release/);
});

test('a state file under ~/ is in the home directory', () => {
  expect(stateFileOf('~/.billing/state')).toBe(join(homedir(), '.billing/state'));
});
