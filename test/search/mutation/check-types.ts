/** Type-checks a mutant. A mutant that the compiler would reject says nothing about the tests. */

import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import ts from 'typescript';
import { projectRoot } from '../../support/project-root.ts';
import type { Changes } from './mutate.ts';

const root = projectRoot();
const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile);
const options: ts.CompilerOptions = {
  ...ts.convertCompilerOptionsFromJson(config.compilerOptions, root).options,
  declaration: false,
  isolatedDeclarations: false,
  noUnusedLocals: false,
  noUnusedParameters: false,
};

/** Mutated sources by absolute path. The language service reads them instead of the files. */
let overlay = new Map<string, string>();

/** All mutants share this service, so each unchanged file is parsed only once. */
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

/** @throws if a changed file has a type error */
export function checkTypes(changes: Changes): void {
  overlay = new Map([...changes].map(([file, text]) => [join(root, file), text]));
  for (const file of changes.keys()) {
    const path = join(root, file);
    const error =
      service.getSyntacticDiagnostics(path)[0] ?? service.getSemanticDiagnostics(path)[0];
    if (error === undefined) continue;
    const why = ts.flattenDiagnosticMessageText(error.messageText, ' ');
    throw new Error(`${file} does not compile with the mutant: ${why}`);
  }
}
