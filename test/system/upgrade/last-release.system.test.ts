/**
 * `npm run test:last-release` runs tests of the last release against the current code.
 *
 * The programs in its README, manual and shipped examples must compile and run. Its tests for
 * locks, jobs and elections import internal modules, so a failure there can be a regression, an
 * accepted change or just a refactoring. Review each one before a release.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, rmSync } from 'node:fs';
import { join, posix } from 'node:path';
import ts from 'typescript';
import { projectRoot } from '../../support/project-root.ts';
import { lastRelease, unpack } from '../../support/released.ts';
import { readFlags, runCases } from '../../support/run-cases.ts';
import {
  compile,
  confirm,
  read,
  runTests,
  sourcesIn,
  useCurrentBuild,
  write,
} from './released-runner.ts';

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

/** The edits that the changelog's upgrade steps require in those tests. */
const upgradeSteps: readonly { file: string; before: string; after: string }[] = [
  {
    file: 'docs/operating.md',
    before: 'peer.page())',
    after: 'peer.page({ trustLoopback: true }))',
  },
  {
    file: 'examples/permits.ts',
    before: 'await Promise.all(peers.map((peer) => peer.close()));\nrmSync',
    after: `await Promise.all([second.release(), third.release()]);
      await Promise.all(peers.map((peer) => peer.close()));
      rmSync`,
  },
];

const reviewed = ['test/peer/elections', 'test/peer/jobs', 'test/peer/locks'];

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
    if (!existsSync(join(folder, from))) reexport(folder, from, to);
  }
}

function reexport(folder: string, from: string, to: string): void {
  write(folder, from, `export * from './${posix.relative(posix.dirname(from), to)}';`);
}

/** The tests of 0.8.0 start their programs and examples from `dist`. */
function fillDist(folder: string): void {
  compile(folder, [...sourcesIn(folder, 'test'), ...sourcesIn(folder, 'examples')]);
  for (const path of sourcesIn(folder, 'src')) {
    reexport(folder, `dist/${path.replace(/\.ts$/, '.js')}`, path);
  }
}

/** @returns a directory with the last release's docs, examples and tests, and the current code */
async function prepare(): Promise<string> {
  const folder = await unpack(lastRelease);
  replaceSource(folder, lastRelease.commit);
  await useCurrentBuild(folder);
  for (const { after, before, file } of upgradeSteps) {
    const text = read(folder, file);
    assert(text.includes(before), `${file} no longer needs its upgrade step`);
    write(folder, file, text.replace(before, after));
  }
  // The release's rule checks import simulator files that have left `src`.
  reexport(folder, 'test/support/rule-checks/with-rules.ts', 'src/sim/index.ts');
  fillDist(folder);
  return folder;
}

async function requirePassing(folder: string, tests: readonly string[]): Promise<void> {
  const files = tests.filter((path) => path.includes(String(flags.file)));
  assert(files.length > 0, `No test of this case has "${flags.file}" in its path`);
  const results = await confirm(folder, await runTests(folder, files));
  const failed = results.filter(({ errors }) => errors.length > 0);
  for (const { file, name, errors } of failed) {
    console.log(`\n${file}: ${name}\n${errors.join('\n').trim()}`);
  }
  console.log(`\n${failed.length} of ${results.length} tests in ${files.length} files differ`);
  assert(failed.length === 0, 'Review the differences above');
}

/** The project does not install the packages that examples/libraries imports, so they are `any`. */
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
    .filter((error) => !/examples\/libraries\/.* Cannot find module '@/.test(error));
  assert.deepEqual(errors, []);
}

await runCases(
  {
    'its programs compile and run': async () => {
      const folder = await prepare();
      requireExampleTypes(folder);
      await requirePassing(folder, programTests);
    },
    'its tests for locks, jobs and elections pass': async () => {
      const folder = await prepare();
      // Some tests build a release from the history.
      write(folder, '.git', `gitdir: ${git('rev-parse', '--absolute-git-dir')}`);
      const sources = reviewed.flatMap((directory) => sourcesIn(folder, directory));
      await requirePassing(
        folder,
        sources.filter((path) => path.endsWith('.test.ts')),
      );
    },
  },
  flags,
);
