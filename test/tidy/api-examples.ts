/**
 * The public functions and methods of the package, with their `@example` blocks.
 */

import ts from 'typescript';
import type { PublicModule } from './public-api.ts';
import { type Snippet, snippetsOf } from './snippets.ts';

/** A function or a method that users call. */
export interface Call {
  /** For example, `createPeer` or `Peer.acquire`. */
  readonly name: string;
  readonly examples: readonly Snippet[];
}

const implementedByUsers = 'DateLike|LockSubject|Logger|MetricsRegistry|\\w+Options';
const detailsOfSimulator =
  'History\\w+|LockScript|Sim(Clock|Drop|Link|Partition|Process|Random|Test|Verdict)';
const brokenAssumptions = 'SimDeployment\\.(freezeAnswers|unlist)';

/** Matches the names of the calls that need no example. */
export const needsNoExample: RegExp = new RegExp(
  `^((${implementedByUsers}|${detailsOfSimulator})\\.\\w+|${brokenAssumptions})$`,
);

/**
 * The functions of a module and the methods of its types, unless hidden or internal.
 */
export function callsOf({ checker, exports }: PublicModule): readonly Call[] {
  const isCallable = (symbol: ts.Symbol): boolean =>
    (symbol.flags & (ts.SymbolFlags.Function | ts.SymbolFlags.Method)) !== 0 ||
    ((symbol.flags & (ts.SymbolFlags.Variable | ts.SymbolFlags.Property)) !== 0 &&
      checker.getTypeOfSymbol(symbol).getCallSignatures().length > 0);
  return exports
    .filter(({ symbol }) => shownDeclarations(symbol).length > 0)
    .flatMap(({ name, symbol }) => {
      const members = [...(symbol.members?.values() ?? [])]
        .filter((member) => /^[a-z]/.test(member.name))
        .map((member) => ({ name: `${name}.${member.name}`, symbol: member }));
      return [{ name, symbol }, ...members];
    })
    .filter(({ symbol }) => isCallable(symbol) && shownDeclarations(symbol).length > 0)
    .map(({ name, symbol }) => ({ name, examples: shownDeclarations(symbol).flatMap(examplesOf) }));
}

function shownDeclarations(symbol: ts.Symbol): readonly ts.Declaration[] {
  return (symbol.declarations ?? []).filter((declaration) => {
    const tags = ts.getJSDocTags(declaration).map(({ tagName }) => tagName.text);
    return !tags.some((tag) => ['hidden', 'internal'].includes(tag));
  });
}

function examplesOf(declaration: ts.Declaration): readonly Snippet[] {
  const { fileName } = declaration.getSourceFile();
  const comments = ts.getJSDocCommentsAndTags(declaration).map((comment) => comment.getText());
  return examplesIn(fileName, comments.join('\n'));
}

/** The TypeScript blocks that follow an `@example` tag in the doc comments of `text`. */
export function examplesIn(path: string, text: string): readonly Snippet[] {
  const lines = text.split('\n').map((line) => line.replace(/^ *\* ?/, ''));
  return snippetsOf(path, lines.join('\n')).filter(({ language, line }) => {
    return language === 'ts' && lines[line - 3] === '@example';
  });
}
