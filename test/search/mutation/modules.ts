/**
 * Compiles a module and its imports to CommonJS, one function body per file. The unchanged files
 * are compiled only once, because a full build takes about as long as running a mutant.
 */

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'rolldown';
import { projectRoot } from '../../support/project-root.ts';
import type { Changes } from './mutate.ts';

/** The code of each module, keyed by its absolute path without the extension. */
export type Modules = ReadonlyMap<string, string>;

const unchanged = new Map<string, Promise<Modules>>();

/** @param file the entry module, relative to the project root */
export async function compileModules(file: string, changes: Changes): Promise<Modules> {
  const compiled = unchanged.get(file) ?? compile([file], new Map(), isPackage);
  unchanged.set(file, compiled);
  if (changes.size === 0) return compiled;
  const changed = await compile([...changes.keys()], changes, () => true);
  return new Map([...(await compiled), ...changed]);
}

function isPackage(specifier: string): boolean {
  return !/^(\.|lockmesh)/.test(specifier);
}

async function compile(
  files: readonly string[],
  changes: Changes,
  isExternal: (specifier: string) => boolean,
): Promise<Modules> {
  const root = projectRoot();
  const sources = new Map([...changes].map(([file, source]) => [join(root, file), source]));
  const withOwnUrl = (code: string, id: string): string => {
    return code.replaceAll('import.meta.url', JSON.stringify(pathToFileURL(id)));
  };
  const { output } = await build({
    input: files.map((file) => join(root, file)),
    platform: 'node',
    // The compiler's own helpers are not installed as a package.
    external: (id, importer, isResolved) => {
      return !!importer && !isResolved && !id.startsWith('@oxc-project/') && isExternal(id);
    },
    makeAbsoluteExternalsRelative: false,
    plugins: [
      {
        name: 'mutate',
        load: (id) => sources.get(id),
        transform: { filter: { code: 'import.meta.url' }, handler: withOwnUrl },
      },
    ],
    logLevel: 'silent',
    // An inlined constant would keep its value when a mutant changes it.
    optimization: { inlineConst: false },
    transform: { target: 'node26' },
    treeshake: false,
    write: false,
    output: {
      format: 'cjs',
      strict: true,
      comments: false,
      minify: false,
      dynamicImportInCjs: false,
      // Each build has only the compiler helpers that it needs, so they must not share a path.
      virtualDirname: changes.size === 0 ? '_virtual' : '_mutant',
      preserveModules: true,
      preserveModulesRoot: root,
    },
  });
  return new Map(
    output.flatMap((chunk) => {
      return chunk.type === 'chunk' ? [[join(root, chunk.fileName.slice(0, -3)), chunk.code]] : [];
    }),
  );
}
