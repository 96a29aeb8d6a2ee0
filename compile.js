/**
 * Writes each TypeScript file as JavaScript to `dist`, and then bundles the package. It checks no
 * types, and is ten times as fast as `tsc`.
 */

import { readdirSync, rmSync } from 'node:fs';
import { build } from 'rolldown';

/** The page's script is part of the package only. */
const skipped = /^src\/tools\/page\/browser$|\/node_modules$|\.(d|test)\.ts$/;

function sourcesIn(folder) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (skipped.test(path)) return [];
    if (entry.isDirectory()) return sourcesIn(path);
    return path.endsWith('.ts') ? [path] : [];
  });
}

// .ci/run compiles once for all its steps.
if (process.env.COMPILED_IN === process.cwd()) process.exit();

rmSync('dist', { recursive: true, force: true });
await build({
  input: ['src', 'test', 'examples', 'bench'].flatMap(sourcesIn),
  platform: 'node',
  // Packages stay imports. So does `lockmesh`, which then means `dist/package`.
  external: (id, importer, isResolved) => {
    return importer !== undefined && !isResolved && !/^(\.|@oxc-project\/)/.test(id);
  },
  treeshake: false,
  checks: { pluginTimings: false },
  transform: { target: 'node20.19' },
  output: { dir: 'dist', preserveModules: true, preserveModulesRoot: '.' },
});
await import('./bundle.js');
