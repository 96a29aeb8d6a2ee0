/**
 * Bundles the package, and then compiles each TypeScript file to JavaScript in `dist`. It skips
 * type checking, and is ten times as fast as `tsc`.
 */

import { readdirSync, rmSync } from 'node:fs';

/** Paths that are not compiled. The browser code of the two web pages is built by bundle.js. */
const skipped = /^src\/.*\/page\/browser$|\/node_modules$|\.(d|test)\.ts$/;

function sourcesIn(directory) {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = `${directory}/${entry.name}`;
    if (skipped.test(path)) return [];
    if (entry.isDirectory()) return sourcesIn(path);
    return path.endsWith('.ts') ? [path] : [];
  });
}

// .ci/run compiles once for all its steps.
if (process.env.COMPILED_IN === process.cwd()) process.exit();

rmSync('dist', { recursive: true, force: true });
// The bundle comes first, because it installs the dependencies in a fresh clone, and generates
// src/sim/trace/page/built.js.
await import('./bundle.js');
const { build } = await import('rolldown');
await build({
  input: ['src', 'test', 'examples', 'bench'].flatMap(sourcesIn),
  platform: 'node',
  // Packages are not inlined. That includes `lockmesh`, which resolves to `dist/package`.
  external: (id, importer, isResolved) => {
    // This file exists only in the package.
    if (id === './ws-copy.cjs') return true;
    return importer !== undefined && !isResolved && !/^(\.|@oxc-project\/)/.test(id);
  },
  treeshake: false,
  checks: { pluginTimings: false },
  transform: { target: 'node26' },
  output: { dir: 'dist', preserveModules: true, preserveModulesRoot: '.' },
});
