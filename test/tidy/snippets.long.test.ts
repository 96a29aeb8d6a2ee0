/** Checks the manual's code blocks without running them. snippet-runs.slow.test.ts runs them. */

import { expect, test } from 'vitest';
import { exists, textOf } from '../support/sources.ts';
import { inLanguage } from './manual-snippets.ts';
import { snippetNames } from './snippet-names.ts';
import { typeErrors } from './snippets.ts';

test('TypeScript blocks compile', () => {
  expect(typeErrors(inLanguage('ts'), snippetNames)).toEqual([]);
});

test('the bound functions of a lock are properties, which a mock can implement with this', () => {
  const code = `
    export const mock: Pick<import('lockmesh').Lock, 'held' | 'release' | 'throwIfLost'> = {
      held: true,
      async release() { this.throwIfLost(); },
      throwIfLost() { if (!this.held) throw new Error('lost'); },
    };`;
  expect(typeErrors([{ path: 'mock', line: 1, language: 'ts', code }], '')).toEqual([]);
  // The unbound-method rule of typescript-eslint reports method signatures.
  expect(textOf('src/peer/api/lock.ts')).not.toMatch(/^ {2}(release|throwIfLost)\(/m);
});

test('shell blocks name scripts and files that exist', () => {
  const { scripts } = JSON.parse(textOf('package.json'));
  const missing = inLanguage('sh').flatMap(({ code, path }) => {
    const named = [...code.matchAll(/\bnpm run (?:-s )?([\w:-]+)/g)].map(([, name = '']) => name);
    const files = [...code.matchAll(/\bnode ([\w/-]+\.ts)\b/g)].map(([, file]) => file);
    return [
      ...named.filter((name) => !(name in scripts)),
      ...files.filter((file) => !exists(file)),
    ].map((name) => `${path} names ${name}`);
  });
  expect(missing).toEqual([]);
});
