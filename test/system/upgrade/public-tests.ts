/** Finds the tests of a release that use its package only through the public entry points. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ts from 'typescript';

/** A file may also reach the package as a command, in an example, or in a written program. */
const namesPackage =
  /dist\/(package|examples)\b|node_modules\/lockmesh|(from |import\(|require\()'lockmesh[\w/-]*'/;

/** @returns the name by which programs import the source file at `path`, if it is an entry */
export function entryAt(path: string): string | undefined {
  if (path === 'src/peer/index.ts') return 'lockmesh';
  const [, name] =
    /^src\/(?:tools\/)?(env|health|metrics|observer|protocol|sim)\/index\.ts$/.exec(path) ??
    /^src\/(sim\/(?:fast-check|vitest))\.ts$/.exec(path) ??
    [];
  return name && `lockmesh/${name}`;
}

/** @returns the TypeScript files below `folder` of `root`, by their paths from `root` */
export function sourcesIn(root: string, folder: string): string[] {
  const paths = readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' });
  return paths.flatMap((path) => (/\.tsx?$/.test(path) ? join(folder, path) : [])).sort();
}

/** @returns each such test, with all files that it loads or starts */
export function publicTests(root: string): Map<string, string[]> {
  const read = (path: string): string => readFileSync(join(root, path), 'utf8');
  const needs = new Map<string, string[]>();
  const tests = new Map<string, string[]>();
  for (const test of ['bench', 'examples', 'test'].flatMap((folder) => sourcesIn(root, folder))) {
    if (!test.endsWith('.test.ts')) continue;
    const reached = new Set([test]);
    for (const path of reached) {
      if (path.startsWith('src/')) continue;
      const needed = needs.get(path) ?? neededBy(path, read(path));
      needs.set(path, needed);
      for (const next of needed) if (existsSync(join(root, next))) reached.add(next);
    }
    // Such a test builds releases from the Git history, which an unpacked release lacks.
    if (reached.has('test/support/released.ts')) continue;
    const files = [...reached];
    if (files.some((path) => path.startsWith('src/') && !entryAt(path))) continue;
    if (files.some((path) => entryAt(path) || namesPackage.test(read(path))))
      tests.set(test, files);
  }
  return tests;
}

/** The files that a file imports at run time, and the programs that it starts. */
function neededBy(path: string, text: string): string[] {
  const code = text.replace(/^(import|export) type (\{[^}]*\}|[\w* ]+) from .*/gm, '');
  const imported = ts.preProcessFile(code).importedFiles.map(({ fileName }) => fileName);
  // A test that mocks an internal module depends on it, as if it imported it.
  imported.push(...(code.match(/(?<=vi\.mock\(')[^']+/g) ?? []));
  const beside = [...imported, ...(code.match(/(?<=new URL\(')[\w./-]+\.js(?=')/g) ?? [])];
  return [
    ...beside.flatMap((name) => (name.startsWith('.') ? join(dirname(path), name) : [])),
    ...(code.match(/(?<=\bdist\/)[\w/-]+\.js\b/g) ?? []),
  ].map((file) => file.replace(/\.js$/, '.ts'));
}
