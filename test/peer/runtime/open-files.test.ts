/** Files that stay open between a read and its appends. */

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { OpenFiles } from '../../../src/peer/runtime/open-files.ts';
import { RunDirectory } from '../../../src/peer/runtime/run-directory.ts';
import { isWindows } from '../../support/systems.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test('files of any size are read whole and appended to, and at most 64 stay open', async () => {
  const directory = temporaryFolder();
  const files = new OpenFiles();
  onTestFinished(async () => {
    while (files.size > 0) await files.closeOne();
  });
  const texts = Array.from({ length: 70 }, (_, index) => 'é'.repeat(128 * index));
  for (const [index, text] of texts.entries()) {
    writeFileSync(join(directory, `${index}`), text);
    expect(await files.read(join(directory, `${index}`))).toBe(text);
  }
  expect(files.size).toBe(isWindows ? 0 : 64);
  for (const [index, text] of texts.entries()) {
    await files.append(join(directory, `${index}`), '!');
    expect(readFileSync(join(directory, `${index}`), 'utf8')).toBe(`${text}!`);
  }
});

test('a save reaches a new file with the name of a deleted one', async () => {
  const runs = new RunDirectory(temporaryFolder());
  for (const text of ['old', 'new']) {
    await runs.createDirectory('job');
    await runs.append('job/1', text);
    expect(await runs.read('job/1')).toBe(text);
    rmSync(runs.path, { recursive: true });
  }
});
