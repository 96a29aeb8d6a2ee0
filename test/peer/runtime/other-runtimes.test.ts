/** Bun before 1.5 is rejected. test/system/hosts runs the supported versions of Bun and Deno. */

import { readdirSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { createPeer } from '../../../src/peer/index.ts';
import { checkRuntime } from '../../../src/peer/runtime/other-runtimes.ts';
import { createObserver } from '../../../src/tools/observer/index.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

function pretendBun(value: string): void {
  Object.defineProperty(process.versions, 'bun', { configurable: true, value });
  onTestFinished(() => void Reflect.deleteProperty(process.versions, 'bun'));
}

test.each(['0.8.1', '1.0.0', '1.3.9', '1.4.12'])('Bun %s is rejected', (version) => {
  pretendBun(version);
  expect(checkRuntime).toThrow(`Cannot run lockmesh on Bun ${version}: `);
  expect(checkRuntime).toThrow(/could hold the same lock\. Upgrade to Bun 1\.5 or later/);
});

test.each(['1.5.0', '1.10.2', '1.40.0', '2.0.0', '10.1.0'])('Bun %s is accepted', (version) => {
  pretendBun(version);
  expect(checkRuntime).not.toThrow();
});

test('an old Bun starts no peer and no observer, and leaves no files', async () => {
  pretendBun('1.3.9');
  const discover = temporaryFolder();
  const url = 'ws://127.0.0.1:1';
  for (const start of [
    () => createPeer({ discover }),
    () => createPeer({ id: 'member', members: true, voters: { a: url } }),
    () => createPeer(),
    () => createObserver({ discover }),
    () => createObserver({ url }),
  ]) {
    await expect(start()).rejects.toMatchObject({ code: 'ERR_CONFIG', field: 'runtime' });
  }
  expect(readdirSync(discover)).toEqual([]);
});
