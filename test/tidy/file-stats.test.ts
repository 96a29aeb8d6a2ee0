/**
 * Node keeps the result of the last stat in one shared array. If that array shows a socket or a
 * pipe, `realpathSync` stops following links, and the application's `import()` fails
 * (nodejs/node#51142). A call with `bigint: true`, or from node:fs/promises, uses a separate array.
 */

import ts from 'typescript';
import { expect, test } from 'vitest';
import { place, type Source, sourceOf, sourcesIn, walk } from '../support/sources.ts';

const statName = /^[fl]?stat(Sync)?$/;

function sharedStats(source: Source): readonly string[] {
  const nodes = walk(source.tree);
  const imported = nodes
    .filter(ts.isImportSpecifier)
    .filter((it) => /^'(node:)?fs'$/.test(it.parent.parent.parent.moduleSpecifier.getText()))
    .filter((it) => statName.test((it.propertyName ?? it.name).text))
    .map((it) => it.name.text);
  const isStat = (node: ts.Node): boolean => {
    if (ts.isPropertyAccessExpression(node)) return statName.test(node.name.text);
    if (ts.isBindingElement(node)) return statName.test((node.propertyName ?? node.name).getText());
    const isImported = ts.isIdentifier(node) && imported.includes(node.text);
    return isImported && !ts.isImportSpecifier(node.parent);
  };
  const hasBigint = ({ parent }: ts.Node): boolean =>
    ts.isCallExpression(parent) && /\bbigint: true\b/.test(parent.arguments[1]?.getText() ?? '');
  return nodes.filter((it) => isStat(it) && !hasBigint(it)).map((it) => place(source, it));
}

test('no stat call in src overwrites the array that the module loader reads', () => {
  expect(sourcesIn('src').flatMap(sharedStats)).toEqual([]);
});

test.each([
  ["import { lstatSync } from 'node:fs'; lstatSync(path)", 1],
  ["import { statSync as look } from 'node:fs'; paths.map(look)", 1],
  ["import { stat } from 'node:fs'; stat(path, done)", 1],
  ["const { statSync } = await import('node:fs')", 1],
  ['fs.fstatSync(0, { bigint: false })', 1],
  ['fs.fstatSync(0, { bigint: true })', 0],
  ["import { stat } from 'node:fs/promises'; stat(path)", 0],
])('in %s, the check finds %d', (text, count) => {
  expect(sharedStats(sourceOf('a.ts', text))).toHaveLength(count);
});
