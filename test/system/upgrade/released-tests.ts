/** Runs a release's examples and public tests against the current package. */

import assert from 'node:assert/strict';
import { type Release, run, unpack } from '../../support/released.ts';
import { type Difference, differences } from './differences.ts';
import { entryAt, publicTests, sourcesIn } from './public-tests.ts';
import {
  compile,
  compiled,
  confirm,
  read,
  runAgain,
  runTests,
  useCurrentBuild,
  write,
} from './released-runner.ts';
import { superseded } from './superseded.ts';
import { judge, type Result } from './verdict.ts';
import { reword, rewordSource } from './wording.ts';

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

/** No code of the release's package stays, so no test can pass by running it. */
function replacePackage(folder: string): void {
  for (const path of sourcesIn(folder, 'src')) {
    // The doc comments have examples, which a test runs.
    const comments = read(folder, path).replace(/(^ *\/\*\*[\s\S]*?\*\/)|.+/gm, '$1');
    const entry = entryAt(path);
    write(folder, path, entry ? `${comments}export * from '${entry}';` : comments);
  }
  useCurrentBuild(folder);
}
