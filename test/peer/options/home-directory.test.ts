/** A discovery directory that begins with `~/`, and Windows paths. */

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { resolveOptions } from '../../../src/peer/options/resolve-options.ts';
import { readAccess } from '../../../src/tools/cli/access.ts';
import { readOptions } from '../../../src/tools/cli/run/run-options.ts';
import { optionsFromEnv } from '../../../src/tools/env/index.ts';
import { createObserver } from '../../../src/tools/observer/index.ts';

const { homedir } = vi.hoisted(() => ({ homedir: vi.fn<() => string>() }));
vi.mock('node:os', async (original) => ({ ...(await original<object>()), homedir }));

const isWindows = process.platform === 'win32';
const home = join(tmpdir(), 'ann $& bo');

afterEach(() => {
  vi.unstubAllEnvs();
});

describe.each<[string, (discover: string) => object]>([
  ['code', (discover) => ({ discover })],
  ['an environment variable', (discover) => optionsFromEnv({}, { LOCKMESH_DISCOVER: discover })],
  ['a flag', (discover) => ({ discover: readAccess({ discover, timeout: 1_000 }).discover })],
  ['a flag of lockmesh run', (discover) => readOptions({ discover })],
])('in %s', (_, read) => {
  const sourceOf = (discover: string) => resolveOptions(read(discover)).discovery?.source;

  test.each(['~/locks', '~//locks/', ...(isWindows ? ['~\\locks'] : [])])(
    '%s resolves within the home directory',
    (discover) => {
      homedir.mockReturnValue(home);
      expect(sourceOf(discover)).toEqual({ kind: 'folder', path: join(home, 'locks') });
    },
  );

  test.each(['', 'ann', '~', `${home}\r`])('the home directory %j is rejected', (value) => {
    homedir.mockReturnValue(value);
    expect(() => sourceOf('~/locks')).toThrow(/set (HOME|USERPROFILE) to|stray character/);
  });

  test('a user without a home directory is rejected', () => {
    homedir.mockImplementation(() => {
      throw new Error('uv_os_homedir returned ENOENT');
    });
    expect(() => sourceOf('~/locks')).toThrow(/ENOENT.*set (HOME|USERPROFILE) to/);
  });

  test.each(['~', '~ann/locks', ...(isWindows ? [] : ['~\\locks'])])('%s is rejected', (text) => {
    homedir.mockReturnValue(home);
    expect(() => sourceOf(text)).toThrow('path');
  });

  test.runIf(isWindows).each(['/tmp/locks', '\\locks'])('%s needs a drive on Windows', (text) => {
    expect(() => sourceOf(text)).toThrow(/with a drive.*~\/\.billing-locks/);
  });
});

test('an observer rejects an empty home directory', async () => {
  homedir.mockReturnValue('');
  await expect(createObserver({ discover: '~/locks' })).rejects.toThrow('the home directory is ""');
});

test('an unexpanded environment variable in a ~/ path is rejected', () => {
  expect(() => optionsFromEnv({}, { LOCKMESH_DISCOVER: '~/$APP' })).toThrow('unexpanded');
});

test('lockmesh run ignores the TLS environment variables for a ~/ directory', () => {
  homedir.mockReturnValue(home);
  vi.stubEnv('LOCKMESH_TLS_CA_FILE', join(home, 'ca.pem'));
  expect(readOptions({ discover: '~/locks' }).tls).toBeUndefined();
});
