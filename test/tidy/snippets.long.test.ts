/**
 * The code blocks of the manual are right: README.md and the pages in docs/, without the pages for
 * maintainers. api-examples.long.test.ts checks those of the API reference, in their doc comments.
 */

import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { snippetNames } from './snippet-names.ts';
import { isProgram, snippetsOf, typeErrors } from './snippets.ts';
import { exists, filesIn, root, textOf } from './sources.ts';

const pages = ['README.md', ...filesIn('docs', '.md')].filter((path) => {
  return !/^docs\/(api|internals)\//.test(path);
});
const snippets = pages.flatMap((path) => snippetsOf(path, textOf(path)));

function inLanguage(...languages: readonly string[]) {
  const found = snippets.filter(({ language }) => languages.includes(language));
  expect(found).not.toEqual([]);
  return found;
}

test('blocks of TypeScript compile', () => {
  expect(typeErrors(inLanguage('ts'), snippetNames)).toEqual([]);
});

test('blocks for a shell name scripts and files that exist', () => {
  const { scripts } = JSON.parse(textOf('package.json'));
  const missing = inLanguage('sh').flatMap(({ code, path }) => {
    const named = [...code.matchAll(/\bnpm run (?:-s )?([\w:-]+)/g)].map(([, name = '']) => name);
    const files = [...code.matchAll(/\bnode dist\/([\w/-]+)\.js/g)].map(([, file]) => `${file}.ts`);
    return [
      ...named.filter((name) => !(name in scripts)),
      ...files.filter((file) => !exists(file)),
    ].map((name) => `${path} names ${name}`);
  });
  expect(missing).toEqual([]);
});

test.each(snippets.filter(isProgram))('$path:$line runs', async ({ code, line, path }) => {
  const folder = join(root, 'dist/snippets');
  const file = join(folder, `${path.replaceAll(/\W/g, '-')}-${line}.mjs`);
  const compilerOptions = { module: ts.ModuleKind.ESNext, target: ts.ScriptTarget.ES2022 };
  mkdirSync(folder, { recursive: true });
  writeFileSync(file, ts.transpileModule(code, { compilerOptions }).outputText);
  const { stderr } = await promisify(execFile)(process.execPath, [file], { timeout: 30_000 });
  expect(stderr).toBe('');
});
