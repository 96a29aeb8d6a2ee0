/** The code blocks in README.md and docs/, except for the API reference and the internals. */

import assert from 'node:assert/strict';
import { filesIn, textOf } from '../support/sources.ts';
import { type Snippet, snippetsOf } from './snippets.ts';

const pages = ['README.md', ...filesIn('docs', '.md')].filter((path) => {
  return !/^docs\/(api|internals)\//.test(path);
});
const snippets = pages.flatMap((path) => snippetsOf(path, textOf(path)));

export function inLanguage(language: string): Snippet[] {
  const found = snippets.filter((snippet) => snippet.language === language);
  assert(found.length > 0, `The manual has no ${language} block`);
  return found;
}
