/** On Windows, a suggested command must mean the same in cmd and in PowerShell. */

import { beforeEach, expect, test, vi } from 'vitest';
import { unresponsiveFix } from '../../../src/peer/discovery/explanations.ts';
import * as help from '../../../src/tools/cli/help.ts';
import { commandFor } from '../../../src/tools/report/text.ts';

beforeEach(() => {
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
  return () => platform.mockRestore();
});

test.each([
  ['invoice:42', 'invoice:42'],
  ['smtp#3', '"smtp#3"'],
  ["Ann's büro", `"Ann's büro"`],
  ['@all', '"@all"'],
  ['1kb', '"1kb"'],
  ['C:\\data', '"C:\\data"'],
  ['-a.b', '"--" "-a.b"'],
])('the name %s is written as %s', (name, words) => {
  expect(commandFor('locks', name)).toBe(`npx lockmesh locks ${words}`);
});

test.each([...'"“”$`%!&|<>^\\\n\u202e'])('a name that ends with %j becomes NAME', (character) => {
  expect(commandFor('steal', `a${character}`)).toBe('npx lockmesh steal NAME');
});

test('the fix for a paused process names no Linux tool', () => {
  expect(unresponsiveFix('timeout', true)).not.toMatch(/\b(ss|lsof)\b/);
});

test('only the help of run needs a POSIX shell', () => {
  const { run: _, ...texts } = help;
  expect(Object.values(texts).join()).not.toMatch(/\b(ss|ps|lsof|chmod|export|WSL)\b| '|[A-Z]=/);
});
