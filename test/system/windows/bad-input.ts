/**
 * Each unsuitable directory is rejected with a suggested fix. Mocks simulate the disks that Wine
 * does not provide.
 */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { mock } from 'node:test';
import { createPeer } from '../../../src/peer/index.ts';
import type { MachineCases } from './ends.ts';

const { openSync } = fs;

export const badInput: MachineCases = {
  async 'a path without a drive, a missing drive and a file are rejected'({ folder }) {
    await refuses(folder.slice(2), /drive.*~\//);
    await refuses(folder.slice(2).replaceAll('\\', '/'), /drive.*~\//);
    // Windows keeps B: for a second floppy disk.
    await refuses('B:\\billing\\locks', /a drive that does not exist\. Choose/);
    fs.writeFileSync(join(folder, 'file'), '');
    await refuses(join(folder, 'file/locks'), /or part of it, is a file\. Choose/);
  },

  async 'a network drive, a disk that ignores the flag and a read-only directory are rejected'({
    folder,
  }) {
    const network = /is on a network drive.* Choose a directory on a local disk/;
    for (const start of ['\\\\', '//', '\\\\?\\UNC\\']) {
      // Even if the check is broken, no call reaches a server.
      mock.method(fs, 'statSync', deny);
      mock.method(fs.realpathSync, 'native', deny);
      await refuses(`${start}server.invalid\\share\\locks`, network);
    }
    mock.method(fs.realpathSync, 'native', () => '\\\\server.invalid\\mapped');
    await refuses(folder, network);

    mock.method(fs, 'openSync', (path: string, flags: string | number) => {
      return openSync(path, typeof flags === 'number' ? flags & ~0x1000_0000 : flags);
    });
    await refuses(folder, /does not support exclusive file access.* local NTFS disk/);

    const denied = /is not accessible to this user.* Choose a directory inside .*, such as ~\//;
    mock.method(fs, 'openSync', deny);
    await refuses(folder, denied);
    mock.method(fs, 'mkdirSync', deny);
    await refuses(join(folder, 'new'), denied);
    assert.deepEqual(fs.readdirSync(folder), []);
  },
};

function deny(): never {
  throw Object.assign(new Error('EPERM: operation not permitted'), { code: 'EPERM' });
}

/** Also ends the mocks. */
async function refuses(discover: string, message: RegExp): Promise<void> {
  syncBuiltinESMExports();
  const expected = { name: 'ConfigError', field: 'discover', message };
  await assert.rejects(createPeer({ discover, logger: false }), expected).finally(() => {
    mock.reset();
    syncBuiltinESMExports();
  });
}
