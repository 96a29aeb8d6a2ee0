/** Any name can be shown and pasted safely. */

import { execFileSync } from 'node:child_process';
import { expect, onTestFinished, test, vi } from 'vitest';
import { printable, printableJson, printableName } from '../../../src/peer/api/printable.ts';
import { describeMs } from '../../../src/peer/api/words.ts';
import { commandFor } from '../../../src/tools/report/text.ts';
import { skipOnWindows } from '../../support/systems.ts';

test.each([
  ['größe:漢字', 'größe:漢字'],
  ['\x1b[2J\r\n\x9b', '\\x1b[2J\\x0d\\x0a\\x9b'],
  ['a\u202eb\u2066\u200b\u2028', 'a\\u202eb\\u2066\\u200b\\u2028'],
  ['\u{e0041}\ud800', '\\u{e0041}\\ud800'],
])('name %# is shown without hidden characters, and survives JSON', (name, shown) => {
  expect(printable(name)).toBe(shown);
  const json = printableJson(name);
  expect(printable(json)).toBe(json);
  expect(JSON.parse(json)).toBe(name);
});

test.each([
  ['a b', 'a b'],
  [' a ', '\\x20a\\x20'],
  ['a  b', 'a\\x20\\x20b'],
  ['a\u00a0b\u3000\t', 'a\\xa0b\\u3000\\x09'],
])('the name %j is shown as %s', (name, shown) => {
  expect(printableName(name)).toBe(shown);
});

test.for(['a:1', "it's", '$(echo x) `echo y` *', 'a\nb', "\x1b'; echo \u202eä\\", '--yes', '~'])(
  'a shell passes name %# on unchanged',
  (name, context) => {
    skipOnWindows(context, 'needs bash');
    const script = `npx() { shift 2; printf '%s|' "$@"; }; ${commandFor('locks', name)}`;
    const passed = execFileSync('bash', ['-c', script], { encoding: 'utf8' });
    expect(passed).toBe(name.startsWith('-') ? `--|${name}|` : `${name}|`);
  },
);

test.each([
  [-5, '0 ms'],
  [0.49, '0.4 ms'],
  [999.9, '999 ms'],
  [2_000, '2 s'],
  [9_999, '9.9 s'],
  [59_999, '59 s'],
  [60_000, '1 min'],
  [119_999, '1 min 59 s'],
  [150_000, '2 min'],
  [10_260_000, '2 h 51 min'],
  [532_800_000, '6 d 4 h'],
])('%d ms is formatted as %s', (ms, text) => {
  expect(describeMs(ms)).toBe(text);
});

test('a command quotes hidden characters without TextEncoder, which Jest with jsdom lacks', () => {
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('linux');
  onTestFinished(() => platform.mockRestore());
  vi.stubGlobal('TextEncoder', undefined);
  onTestFinished(() => void vi.unstubAllGlobals());
  expect(commandFor('locks', "a:'%\n\u202e\ud800")).toBe(
    String.raw`npx lockmesh locks $'a:\x27\x25\x0a\xe2\x80\xae\xef\xbf\xbd'`,
  );
});
