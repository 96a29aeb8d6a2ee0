/**
 * Maps the wording that released tests expect to the current wording. Reworded prose is an accepted
 * difference, but the rest of each assertion must still hold.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { projectRoot } from '../../support/project-root.ts';

/** Released wording, and today's, as they appear in the source of a test. */
export type Wording = ReadonlyMap<string, string>;

export const wording: Wording = parseWording(
  readFileSync(join(projectRoot(), 'test/system/upgrade/wording.txt'), 'utf8'),
);

/** Each paragraph is a comment, or a line `- RELEASED` and a line `+ TODAY`. */
export function parseWording(text: string): Wording {
  const pairs = new Map<string, string>();
  for (const paragraph of text
    .replaceAll('\r', '')
    .trim()
    .split(/\n{2,}/)) {
    if (paragraph.startsWith('#')) continue;
    const [, before, after] = /^- (.+)\n\+ (.+)$/.exec(paragraph) ?? [];
    assert(before && after, `Expected "- RELEASED" and "+ TODAY", received:\n${paragraph}`);
    assert(!pairs.has(before), `"${before}" is mapped twice. Remove one pair.`);
    pairs.set(before, after);
  }
  return pairs;
}

/** Replaces in a single pass and prefers the longest match, so the order of pairs is irrelevant. */
export function reword(text: string, pairs: Wording = wording): string {
  const found = [...pairs.keys()].filter((before) => text.includes(before));
  if (found.length === 0) return text;
  const patterns = found
    .sort((one, other) => other.length - one.length)
    .map((before) => before.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'));
  return text.replace(new RegExp(patterns.join('|'), 'g'), (before) => pairs.get(before) ?? before);
}

/** @throws {AssertionError} if a pair changes anything but strings, patterns and comments */
export function rewordSource(path: string, source: string, pairs: Wording = wording): string {
  const reworded = reword(source, pairs);
  const isSameCode = reworded === source || codeOf(reworded) === codeOf(source);
  assert(isSameCode, `wording.txt changes the code of ${path}. Map only the text of messages.`);
  return reworded;
}

/** The syntax tree, without the contents of strings and regular expressions. */
function codeOf(source: string): string {
  const parts: (number | string)[] = [];
  const visit = (node: ts.Node): void => {
    parts.push(ts.isMemberName(node) || ts.isNumericLiteral(node) ? node.text : node.kind);
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile('test.ts', source, ts.ScriptTarget.Latest));
  return parts.join();
}
