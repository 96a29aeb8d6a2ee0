/**
 * Turns a bug into type-checked, compiled modules. Nothing is written to disk.
 */

import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import ts from 'typescript';
import { projectRoot } from '../project-root.ts';
import type { Bug } from './bugs.ts';
import { applyEdit } from './edit.ts';

/** The text of each changed file, by its path from the root of the project. */
export type Changes = ReadonlyMap<string, string>;

const root = projectRoot();
const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile);
const options: ts.CompilerOptions = {
  ...ts.convertCompilerOptionsFromJson(config.compilerOptions, root).options,
  declaration: false,
  isolatedDeclarations: false,
  noUnusedLocals: false,
  noUnusedParameters: false,
};

/** What the language service sees in place of the files on disk, by absolute path. */
let overlay = new Map<string, string>();

/** One service for all bugs parses each unchanged file once. */
const service = ts.createLanguageService({
  fileExists: ts.sys.fileExists,
  readFile: ts.sys.readFile,
  getCompilationSettings: () => options,
  getCurrentDirectory: () => root,
  getDefaultLibFileName: ts.getDefaultLibFilePath,
  getScriptFileNames: () => [join(root, 'src/peer/index.ts')],
  getScriptVersion: (path) => overlay.get(resolve(path)) ?? '',
  getScriptSnapshot: (path) =>
    ts.ScriptSnapshot.fromString(overlay.get(resolve(path)) ?? readFileSync(path, 'utf8')),
});

/**
 * Returns the JavaScript of the files that `bug` changes. A `Thread` runs it.
 *
 * @throws if an edit does not fit, or a changed file has a type error
 */
export function plant(bug: Bug): Changes {
  const sources = [...sourcesWith(bug)];
  overlay = new Map(sources.map(([file, text]) => [join(root, file), text]));
  return new Map(sources.map(([file]) => [file, compile(file)]));
}

/** The TypeScript of the files that a bug changes. */
export function sourcesWith({ edits }: Bug): Changes {
  const sources = new Map<string, string>();
  for (const edit of edits) {
    const source = sources.get(edit.file) ?? readFileSync(join(root, edit.file), 'utf8');
    sources.set(edit.file, applyEdit(source, edit));
  }
  return sources;
}

function compile(file: string): string {
  const path = join(root, file);
  const error = service.getSyntacticDiagnostics(path)[0] ?? service.getSemanticDiagnostics(path)[0];
  const [output] = service.getEmitOutput(path).outputFiles;
  if (error === undefined && output !== undefined) return output.text;
  const why = ts.flattenDiagnosticMessageText(error?.messageText, ' ');
  throw new Error(`${file} does not compile with the bug: ${why}`);
}
