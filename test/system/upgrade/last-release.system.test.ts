/**
 * Runs tests of the last release against the current code. Needs the Git history, the npm registry
 * and PostgreSQL's server programs.
 *
 * The programs in its README, manual and shipped examples must compile and run. Its tests for
 * locks, jobs and elections import internal modules, so a failure there can be a regression, an
 * accepted change or just a refactoring. They run only with `RELEASE_REVIEW=1`, before a release.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, rmSync } from 'node:fs';
import { join, posix } from 'node:path';
import ts from 'typescript';
import { beforeAll, test } from 'vitest';
import { projectRoot } from '../../support/project-root.ts';
import { lastRelease, unpack } from '../../support/released.ts';
import { confirm, runTests, sourcesIn, useCurrentBuild, write } from './released-runner.ts';

/** The release's tests that compile and run its code blocks and its examples. */
const programTests = [
  'test/system/examples/examples.long.test.ts',
  'test/system/examples/postgres-discovery.long.test.ts',
  'test/system/recipes/client-worker.long.test.ts',
  'test/system/recipes/customer-jobs.long.test.ts',
  'test/system/recipes/deploy.long.test.ts',
  'test/system/recipes/streams.long.test.ts',
  'test/tidy/api-examples.long.test.ts',
  'test/tidy/snippets.long.test.ts',
  'test/tools/metrics/opentelemetry.test.ts',
];

const reviewed = ['test/peer/elections', 'test/peer/jobs', 'test/peer/locks'];

function git(...args: string[]): string {
  return execFileSync('git', args, { cwd: projectRoot(), encoding: 'utf8' });
}

/** Replaces the release's `src`. A file that has moved since then re-exports its successor. */
function replaceSource(folder: string, commit: string): void {
  const root = projectRoot();
  rmSync(join(folder, 'src'), { recursive: true });
  cpSync(join(root, 'src'), join(folder, 'src'), { recursive: true });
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
  }
}

async function requirePassing(folder: string, files: readonly string[]): Promise<void> {
  const results = await confirm(folder, await runTests(folder, files));
  const failed = results.filter(({ errors }) => errors.length > 0);
  for (const { file, name, errors } of failed) {
    console.log(`\n${file}: ${name}\n${errors.join('\n').trim()}`);
  }
  console.log(`\n${failed.length} of ${results.length} tests in ${files.length} files differ`);
  assert(failed.length === 0, 'Review the differences above');
}

/** The project does not install the packages that examples/libraries imports, so they are `any`. */
const missingPackageErrors = [
  /examples\/libraries\/.* Cannot find module '@/,
  // A comparison with `any` does not narrow the type of `entry`.
  /examples\/libraries\/nest-locks\.ts.*('Entry \| undefined'|'entry' is possibly)/,
];

function requireExampleTypes(folder: string): void {
  const config = {
    extends: './tsconfig.json',
    compilerOptions: {
      isolatedDeclarations: false,
      noImplicitAny: false,
      useUnknownInCatchVariables: false,
    },
    include: ['examples/*.ts', 'examples/libraries', 'examples/monitoring'],
    exclude: [],
  };
  const { fileNames, options } = ts.parseJsonConfigFileContent(config, ts.sys, folder);
  assert(fileNames.length > 0, 'The release has no examples');
  const host = ts.createCompilerHost(options);
  const errors = ts
    .getPreEmitDiagnostics(ts.createProgram(fileNames, options, host))
    .map((diagnostic) => ts.formatDiagnostic(diagnostic, host))
    .filter((error) => !missingPackageErrors.some((pattern) => pattern.test(error)));
  assert.deepEqual(errors, []);
}

/** Has the last release's docs, examples and tests, and the current code. */
let folder: string;

beforeAll(async () => {
  folder = await unpack(lastRelease);
  replaceSource(folder, lastRelease.commit);
  await useCurrentBuild(folder);
});

test("the last release's programs compile and run", async () => {
  requireExampleTypes(folder);
  await requirePassing(folder, programTests);
});

test.runIf(process.env.RELEASE_REVIEW)('its tests for locks, jobs and elections pass', async () => {
  // Some tests build a release from the history.
  write(folder, '.git', `gitdir: ${git('rev-parse', '--absolute-git-dir')}`);
  const sources = reviewed.flatMap((directory) => sourcesIn(folder, directory));
  const tests = sources.filter((path) => path.endsWith('.test.ts'));
  await requirePassing(folder, tests);
});
