/** Runs a release's examples and public tests against the current package. */

import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ts from 'typescript';
import { projectRoot } from '../../support/project-root.ts';
import { type Release, run, runnerFile, unpack } from '../../support/released.ts';
import { type Difference, differences } from './differences.ts';
import { linkPackages } from './programs.ts';
import { entryAt, publicTests, sourcesIn } from './public-tests.ts';
import { superseded } from './superseded.ts';
import { judge, type Result } from './verdict.ts';
import { reword, rewordSource } from './wording.ts';

const runMsMax = 1_200_000;

/** The vitest configuration, with the release's own cleanup between tests. */
const configFor = (released: string): string => `export default {
  test: {
    include: ['{bench,examples,test}/**/*.test.ts'],
    maxWorkers: 3,
    reporters: [${JSON.stringify(join(import.meta.dirname, 'results-reporter.js'))}],
    testTimeout: 120_000,
    hookTimeout: 120_000,
    restoreMocks: ${released.includes('restoreMocks: true')},
    unstubEnvs: ${released.includes('unstubEnvs: true')},
    // Node loads the package, as it does in node_modules.
    server: { deps: { external: [/dist.package/] } },
  },
};`;

/**
 * @param parts runs only the files that have one of these texts in their paths
 * @returns how many tests and programs ran, and all that is wrong
 */
export async function checkTests(
  release: Release,
  parts: readonly string[],
): Promise<{ count: number; faults: string[] }> {
  const isChosen = (path: string): boolean => parts.some((part) => path.includes(part));
  const folder = await unpack(release);
  const tests = publicTests(folder);
  assert(
    tests.size > 0,
    `Found no test of ${release.commit} that imports only public entry points`,
  );
  const examples = sourcesIn(folder, 'examples');
  const files = [...tests.keys()].filter(isChosen);
  replacePackage(folder);
  const sources = new Set([...examples, ...files.flatMap((file) => tests.get(file) ?? [])]);
  for (const path of new Set([...sources, ...sourcesIn(folder, 'src')])) {
    write(folder, path, rewordSource(path, read(folder, path)));
  }
  compile(folder, [...sources]);

  const accepted = [...differences, ...superseded]
    .filter(({ commits, file }) => commits.includes(release.commit) && isChosen(file))
    .map(withTodaysWording);
  const results = await confirm(folder, await runFirst(folder, files, accepted), accepted);
  const { differing, faults } = judge(results, accepted);
  faults.push(...(await checkEdits(folder, accepted, differing)));

  // The long examples check themselves.
  const tested = [...tests.values()].flat();
  const programs = examples.filter((path) => {
    return path.endsWith('/main.ts') && !tested.includes(path) && isChosen(path);
  });
  for (const path of programs) {
    const args = read(folder, path).includes('--restarts') ? ['--restarts', '3'] : [];
    const running = run(process.execPath, [compiled(path), ...args], folder);
    await running.catch((error: Error) => faults.push(error.message));
  }
  return { count: results.length + programs.length, faults };
}

function withTodaysWording(difference: Difference): Difference {
  return {
    ...difference,
    tests: difference.tests.map((name) => reword(name)),
    edits: difference.edits.map(([before, after]) => [reword(before), reword(after)]),
  };
}

async function runFirst(
  folder: string,
  files: readonly string[],
  accepted: readonly Difference[],
): Promise<Result[]> {
  const restores = accepted.flatMap(({ file, timeoutMs }) => {
    if (timeoutMs === undefined) return [];
    const text = read(folder, file);
    write(
      folder,
      file,
      `(await import('vitest')).vi.setConfig({ testTimeout: ${timeoutMs} });${text}`,
    );
    return () => write(folder, file, text);
  });
  const results = await runTests(folder, files);
  for (const restore of restores) restore();
  return results;
}

/** A test must pass once it is edited, so an accepted difference hides no second one. */
async function checkEdits(
  folder: string,
  accepted: readonly Difference[],
  differing: readonly Result[],
): Promise<string[]> {
  for (const { edits, file: test, program } of accepted) {
    const file = program ?? test;
    for (const [before, after] of edits) {
      const text = read(folder, file);
      assert(text.includes(before), `${file} lacks "${before}". Correct the edit.`);
      write(folder, file, text.split(before).join(after));
    }
  }
  const results = await confirm(folder, await runAgain(folder, differing), []);
  return judge(results, []).faults.map((fault) => `After the edits: ${fault}`);
}

/**
 * Some released tests have a race, or need an idle machine, and they cannot be fixed. So a test
 * that fails unexpectedly runs once more, alone.
 */
async function confirm(
  folder: string,
  results: readonly Result[],
  accepted: readonly Difference[],
): Promise<Result[]> {
  const { differing } = judge(results, accepted);
  const doubtful = results.filter((result) => {
    return result.errors.length > 0 && result.name !== '' && !differing.includes(result);
  });
  for (const { file, name } of doubtful) console.log(`Failed, retrying: ${file}: ${name}`);
  const again = await runAgain(folder, doubtful, '--maxWorkers=1', '--maxConcurrency=1');
  return [...results.filter((result) => !doubtful.includes(result)), ...again];
}

async function runAgain(
  folder: string,
  tests: readonly Result[],
  ...options: string[]
): Promise<Result[]> {
  const names = tests.map(({ name }) => `${name.replace(/[^\w ]/g, '[^]')}$`);
  const files = [...new Set(tests.map(({ file }) => file))];
  const results = await runTests(folder, files, '-t', names.join('|'), ...options);
  const missing = tests.filter((test) => {
    return !results.some(({ file, name }) => file === test.file && name === test.name);
  });
  return [...results, ...missing.map((test) => ({ ...test, errors: ['It did not run again.'] }))];
}

async function runTests(
  folder: string,
  files: readonly string[],
  ...options: string[]
): Promise<Result[]> {
  if (files.length === 0) return [];
  const report = join(folder, 'results.json');
  rmSync(report, { force: true });
  const args = [runnerFile, 'run', ...files, ...options];
  await run(process.execPath, args, folder, runMsMax).catch((error) => {
    if (!existsSync(report)) throw error;
  });
  const results: Result[] = JSON.parse(readFileSync(report, 'utf8'));
  const idle = files.filter((path) => !results.some(({ file }) => file === path));
  return [...results, ...idle.map((file) => ({ file, name: '', errors: ['No test ran.'] }))];
}

/** No code of the release's package stays, so no test can pass by running it. */
function replacePackage(folder: string): void {
  for (const path of sourcesIn(folder, 'src')) {
    // The doc comments have examples, which a test runs.
    const comments = read(folder, path).replace(/(^ *\/\*\*[\s\S]*?\*\/)|.+/gm, '$1');
    const entry = entryAt(path);
    write(folder, path, entry ? `${comments}export * from '${entry}';` : comments);
  }
  const { exports, version } = JSON.parse(read(projectRoot(), 'package.json'));
  const released = JSON.parse(read(folder, 'package.json'));
  write(folder, 'package.json', JSON.stringify({ ...released, exports, version }));
  // Tests compare the version with that of a running peer, the lock file, and these pages.
  const lockFile = JSON.parse(read(folder, 'package-lock.json'));
  write(folder, 'package-lock.json', JSON.stringify({ ...lockFile, version }));
  for (const page of ['README.md', 'docs/deploy.md', 'docs/frameworks.md', 'docs/install.md']) {
    if (!existsSync(join(folder, page))) continue;
    write(folder, page, read(folder, page).replaceAll(`${released.version}.tgz`, `${version}.tgz`));
  }
  const tsconfig = JSON.parse(read(folder, 'tsconfig.json'));
  tsconfig.compilerOptions.paths = {};
  write(folder, 'tsconfig.json', JSON.stringify(tsconfig));
  write(folder, 'vitest.config.ts', configFor(read(folder, 'vitest.config.ts')));
  linkPackages(folder, folder);
  // A test copies and edits this directory. Through a link, it would edit today's build.
  cpSync(join(projectRoot(), 'dist/package'), join(folder, 'dist/package'), { recursive: true });
}

function compile(folder: string, paths: readonly string[]): void {
  const compilerOptions = {
    module: ts.ModuleKind.ESNext,
    rewriteRelativeImportExtensions: true,
    target: ts.ScriptTarget.ES2023,
  };
  for (const path of paths) {
    if (path.endsWith('.test.ts')) continue;
    const { outputText } = ts.transpileModule(read(folder, path), { compilerOptions });
    write(folder, compiled(path), outputText);
  }
}

function compiled(path: string): string {
  return join('dist', path.replace(/\.ts$/, '.js'));
}

function read(folder: string, path: string): string {
  return readFileSync(join(folder, path), 'utf8');
}

function write(folder: string, path: string, text: string): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), text);
}
