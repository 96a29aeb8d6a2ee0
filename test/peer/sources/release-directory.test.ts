/** A discovery directory that changes with each release is detected. */

import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findReleaseDirectory } from '../../../src/peer/sources/release-directory.ts';
import { isWindows } from '../../support/systems.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test.skipIf(isWindows).each([
  ['releases/1', 'releases/1/tmp/locks', true],
  ['releases/1', 'current/locks', true],
  ['releases/1', 'releases/2/locks', true],
  ['app-1.2', 'current/locks', true],
  ['releases/1', 'shared/locks', false],
  ['releases/1', 'releases/locks', false],
  ['releases/1', 'current/linked/locks', false],
  ['app-1.2', 'locks-2', false],
  ['releases/1', 'releases/3/api/locks', true],
  ['releases/1/api', 'current/locks', true],
  ['v1', 'v2/locks', true],
  ['v1', 's3-sync/locks', false],
  ['app2', 'current/locks', false],
  ['s3-sync', 'current/locks', false],
  ['app2', 'app3/locks', true],
  ['v1', 'current/locks', true],
  ['app-20270101', 'current/locks', true],
  ['deploys/a3f9c2e', 'current/locks', true],
  ['deploys/a3f9c2e', 'deploys/7be01d4/locks', true],
  ['deploys/20270101-a3f9c2e', 'deploys/20270102-7be01d4/locks', true],
  ['app_a3f9c2e_prod', 'current/locks', true],
  ['deploys/a3f9c2e', 'deploys/shared/locks', false],
  ['feedback', 'current/locks', false],
  ['source', 'current/locks', false],
])('if current points to %s, %s is inside a release: %s', (target, directory, isInside) => {
  const root = temporaryFolder();
  for (const name of [target, 'releases/2', 'shared']) {
    mkdirSync(join(root, name), { recursive: true });
    writeFileSync(join(root, name, 'package.json'), '{}');
  }
  symlinkSync(target, join(root, 'current'));
  symlinkSync(join(root, 'shared'), join(root, target, 'linked'));
  mkdirSync(join(root, directory), { recursive: true });
  expect(findReleaseDirectory(join(root, directory)) !== undefined).toBe(isInside);
});
