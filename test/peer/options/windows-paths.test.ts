/** A typo in a path selects a different directory, and so causes split brain. */

import { expect, test, vi } from 'vitest';
import { directoryPathOf } from '../../../src/peer/options/directory-path.ts';

function folderOn(system: NodeJS.Platform, text: string): string {
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue(system);
  try {
    return directoryPathOf(text);
  } finally {
    platform.mockRestore();
  }
}

test('a space before a backslash is rejected only on Windows', () => {
  expect(() => folderOn('win32', 'C:\\billing \\locks')).toThrow('a space after a directory name');
  expect(() => folderOn('win32', 'C:\\my billing\\locks')).not.toThrow();
  expect(() => folderOn('linux', '/billing \\locks')).not.toThrow();
});
