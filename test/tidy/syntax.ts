/** Finds the places in the source that break a project convention. */

import ts from 'typescript';
import { place, type Source, walk } from '../support/sources.ts';

/** The files that import or require the package `name`. */
export function importsOf(sources: readonly Source[], name: string): readonly string[] {
  return sources.flatMap(({ path, text }) => {
    const { importedFiles } = ts.preProcessFile(text, true, true);
    return importedFiles.some(({ fileName }) => fileName.split('/')[0] === name) ? [path] : [];
  });
}

/** The uses of `await`, `async` and `Promise`. The core must be synchronous. */
export function suspensions(sources: readonly Source[]): readonly string[] {
  const suspends = (node: ts.Node): boolean =>
    ts.isAwaitExpression(node) ||
    node.kind === ts.SyntaxKind.AsyncKeyword ||
    (ts.isIdentifier(node) && node.text === 'Promise');
  return sources.flatMap((source) => {
    return walk(source.tree)
      .filter(suspends)
      .map((node) => place(source, node));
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
