/** Finds the places in the source that break a house rule. */

import ts from 'typescript';
import { place, type Source, walk } from './sources.ts';

type Finder = (node: ts.Node, source: Source) => string | undefined;

/** The files that import or require the package `name`. */
export function importsOf(sources: readonly Source[], name: string): readonly string[] {
  return sources.flatMap(({ path, text }) => {
    const { importedFiles } = ts.preProcessFile(text, true, true);
    return importedFiles.some(({ fileName }) => fileName.split('/')[0] === name) ? [path] : [];
  });
}

/** `await`, `async` and promises: the core runs to completion. */
export function suspensions(sources: readonly Source[]): readonly string[] {
  return find(sources, (node) => {
    if (ts.isAwaitExpression(node)) return 'awaits';
    if (node.kind === ts.SyntaxKind.AsyncKeyword) return 'is async';
    return ts.isIdentifier(node) && node.text === 'Promise' ? 'has a Promise' : undefined;
  });
}

/** Functions longer than `linesMax`. What `describe` runs is a chapter, not a function. */
export function longFunctions(sources: readonly Source[], linesMax: number): readonly string[] {
  return find(sources, (node, source) => {
    if (!ts.isFunctionLike(node) || isChapter(node)) return undefined;
    const start = source.tree.getLineAndCharacterOfPosition(node.getStart(source.tree)).line;
    const lines = source.tree.getLineAndCharacterOfPosition(node.end).line - start + 1;
    return lines > linesMax ? `function of ${lines} lines, at most ${linesMax}` : undefined;
  });
}

/** Lines that match `pattern`. */
export function matches(
  sources: readonly Pick<Source, 'path' | 'text'>[],
  pattern: RegExp,
): readonly string[] {
  return sources.flatMap(({ path, text }) =>
    text.split('\n').flatMap((line, index) => {
      const found = pattern.exec(line)?.[0];
      return found === undefined ? [] : [`${path}:${index + 1} says ${found}`];
    }),
  );
}

function find(sources: readonly Source[], finder: Finder): readonly string[] {
  return sources.flatMap((source) =>
    walk(source.tree).flatMap((node) => {
      const finding = finder(node, source);
      return finding === undefined ? [] : [`${place(source, node)} ${finding}`];
    }),
  );
}

function isChapter(node: ts.Node): boolean {
  return ts.isCallExpression(node.parent) && /^describe\b/.test(node.parent.expression.getText());
}
