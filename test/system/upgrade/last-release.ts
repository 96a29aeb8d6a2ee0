/**
 * `npm run test:last-release`: runs the last release's tests for locks, jobs and elections against
 * the current source, and lists those that fail. These tests import internal modules, so a failure
 * can be a regression, an accepted change or just a refactoring. Review each one before a release.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, rmSync } from 'node:fs';
import { join, posix } from 'node:path';
import { projectRoot } from '../../support/project-root.ts';
import { releases, unpack } from '../../support/released.ts';
import { readFlags, runCases } from '../../support/run-cases.ts';
import { sourcesIn } from './public-tests.ts';
import { compile, confirm, runTests, useCurrentBuild, write } from './released-runner.ts';

const directories = ['test/peer/elections', 'test/peer/jobs', 'test/peer/locks'];

const release = releases.at(-1);
assert(release);

const flags = readFlags('[--file TEXT]\n--file selects tests by their paths.', {
  file: { type: 'string', default: '' },
});

function git(...args: string[]): string {
  return execFileSync('git', args, { cwd: projectRoot(), encoding: 'utf8' });
}

/** Replaces the release's `src`. A file that has moved since then re-exports its successor. */
function replaceSource(folder: string, commit: string): void {
  const root = projectRoot();
  rmSync(join(folder, 'src'), { recursive: true });
  for (const path of ['src', 'dist/src'])
    cpSync(join(root, path), join(folder, path), { recursive: true });
  const moves = git(
    'diff',
    '--name-status',
    '--diff-filter=R',
    '--find-renames',
    commit,
    '--',
    'src',
  );
  for (const [, from = '', to = ''] of moves.matchAll(/\t(\S+\.ts)\t(\S+)/g)) {
    if (existsSync(join(folder, from))) continue;
    write(folder, from, `export * from './${posix.relative(posix.dirname(from), to)}';`);
    compile(folder, [from]);
  }
}

await runCases(
  {
    [`${release.commit}: its tests for locks, jobs and elections pass`]: async () => {
      const folder = await unpack(release);
      replaceSource(folder, release.commit);
      useCurrentBuild(folder);
      // Some tests build an earlier release from the history.
      write(folder, '.git', `gitdir: ${git('rev-parse', '--absolute-git-dir')}`);
      compile(folder, sourcesIn(folder, 'test'));
      const files = directories
        .flatMap((directory) => sourcesIn(folder, directory))
        .filter((path) => path.endsWith('.test.ts') && path.includes(String(flags.file)));
      assert(files.length > 0, `No test of this release has "${flags.file}" in its path`);
      const results = await confirm(folder, await runTests(folder, files), []);
      const failed = results.filter(({ errors }) => errors.length > 0);
      for (const { file, name, errors } of failed)
        console.log(`\n${file}: ${name}\n${errors.join('\n').trim()}`);
      console.log(`\n${failed.length} of ${results.length} tests in ${files.length} files differ`);
      assert(failed.length === 0, 'Review the differences above');
    },
  },
  flags,
);
