/**
 * Extracts the code blocks of the manual, and type-checks those in TypeScript.
 */

import { join } from 'node:path';
import ts from 'typescript';
import { root } from '../support/sources.ts';

/** A fenced block of code. */
export interface Snippet {
  /** The path of the page, relative to the project root. */
  readonly path: string;
  /** The 1-based line on which the code begins. */
  readonly line: number;
  readonly language: string;
  readonly code: string;
}

/** The fenced blocks of a page, in order. */
export function snippetsOf(path: string, markdown: string): readonly Snippet[] {
  return [...markdown.matchAll(/^```(\S*)\n([\s\S]*?)^```$/gm)].map((match) => {
    const [, language = '', code = ''] = match;
    const line = markdown.slice(0, match.index).split('\n').length + 1;
    return { path, line, language, code };
  });
}

/**
 * The compiler errors in TypeScript blocks, each with its location on the page.
 *
 * @param names declarations for the names that the blocks use without declaring
 */
export function typeErrors(snippets: readonly Snippet[], names: string): readonly string[] {
  const config = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile);
  const { options } = ts.parseJsonConfigFileContent(config.config, ts.sys, root);
  // A block may leave variables unused, because the reader's code would use them.
  const relaxed = {
    ...{ ...options, declaration: false, isolatedDeclarations: false, noEmit: true },
    ...{ noUnusedLocals: false, noUnusedParameters: false },
  };
  const texts = new Map([[join(root, 'docs/names.d.ts'), names]]);
  const byFile = new Map<string, Snippet>();
  for (const [index, snippet] of snippets.entries()) {
    const file = join(root, `docs/snippet-${index}.ts`);
    // The `export` makes the block a module, so it may declare the same names as other blocks.
    texts.set(file, `${snippet.code}\nexport {};\n`);
    byFile.set(file, snippet);
  }
  const host = ts.createCompilerHost(relaxed);
  const { fileExists, getSourceFile, readFile } = host;
  host.fileExists = (file) => texts.has(file) || fileExists(file);
  host.readFile = (file) => texts.get(file) ?? readFile(file);
  host.getSourceFile = (file, format, ...rest) => {
    const text = texts.get(file);
    return text === undefined
      ? getSourceFile(file, format, ...rest)
      : ts.createSourceFile(file, text, format);
  };
  const program = ts.createProgram([...texts.keys()], relaxed, host);
  return [...texts.keys()].flatMap((file) => {
    const source = program.getSourceFile(file);
    return [
      ...program.getSyntacticDiagnostics(source),
      ...program.getSemanticDiagnostics(source),
    ].map((diagnostic) => describe(diagnostic, byFile.get(file)));
  });
}

function describe({ file, messageText, start = 0 }: ts.Diagnostic, snippet?: Snippet): string {
  const message = ts.flattenDiagnosticMessageText(messageText, ' ');
  if (snippet === undefined) return `the declared names: ${message}`;
  const line = file?.getLineAndCharacterOfPosition(start).line ?? 0;
  return `${snippet.path}:${snippet.line + line} ${message}`;
}
