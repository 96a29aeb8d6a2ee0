/**
 * Makes the package: `src` as a few CommonJS files in `dist/package`, with their types. `import`
 * and `require` load the same files, and so share classes and state. Only what meets fast-check and
 * vitest, which are ES modules themselves, is an ES module too.
 *
 * msgpackr is built in: of the package itself, users would also get an install script.
 */

import { execSync } from 'node:child_process';
import { chmodSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';

// `npm pack` installs nothing, so a fresh clone lacks the bundler. The inner npm inherits the flags
// of `npm pack`, such as --dry-run. It prints to stderr, because scripts read the name from stdout.
if (!existsSync('node_modules/rolldown')) {
  execSync('npm ci --include=dev --include=optional --ignore-scripts --no-dry-run', {
    stdio: ['ignore', process.stderr, process.stderr],
  });
}
const { build } = await import('rolldown');
const { dts } = await import('rolldown-plugin-dts');

const dir = 'dist/package';

const entries = {
  index: 'src/peer/index.ts',
  env: 'src/tools/env/index.ts',
  health: 'src/tools/health/index.ts',
  metrics: 'src/tools/metrics/index.ts',
  observer: 'src/tools/observer/index.ts',
  protocol: 'src/protocol/index.ts',
  sim: 'src/sim/index.ts',
  'fast-check': 'src/sim/fast-check.ts',
  'adapter-core': 'src/sim/adapter-core.ts',
};

const adapters = { 'fast-check': 'src/sim/fast-check.ts', vitest: 'src/sim/vitest.ts' };

/** All that the ES modules are made of; the rest they import from adapter-core. */
const ofAdapters = /^src\/sim\/(\w+\/)?(fast-check|lock-commands|plan-arbitrary|vitest)\./;
const ofMesh = /^(src\/(peer|protocol)|node_modules\/msgpackr)\//;
/** What only the source for Kubernetes needs, which loads it on demand. */
const ofKubernetes =
  /^src\/peer\/sources\/(container-start|kubernetes|kubernetes-api|pod-objects)\./;
/** What only the adapters need, so that `lockmesh/sim` does not load it. */
const ofGenerators = /^src\/sim\/(commands\/|faults\/draw-mesh|deprecated\/draw-plan)/;
const ofSimulator = /^src\/sim\/(?!(adapter-core|index)\.)/;

const common = {
  platform: 'node',
  checks: { pluginTimings: false },
  external: [
    '@prometheus-io/client',
    'commander',
    'croner',
    'fast-check',
    'pino',
    'prom-client',
    'vitest',
    'ws',
  ],
  transform: { target: 'node20.19' },
};

/** Three files with all that the entries share. The names of types must end in `.d`. */
function parts(end = '') {
  return {
    codeSplitting: {
      groups: [
        { name: `parts/mesh${end}`, test: (id) => isOf(ofMesh, id) && !isOf(ofKubernetes, id) },
        {
          name: `parts/simulator${end}`,
          test: (id) => isOf(ofSimulator, id) && !isOf(ofAdapters, id) && !isOf(ofGenerators, id),
        },
        {
          name: `parts/generators${end}`,
          test: (id) => isOf(ofGenerators, id) && !isOf(ofAdapters, id),
        },
      ],
    },
    minifyInternalExports: false,
  };
}

/** @param id the full path of a module */
function isOf(place, id) {
  return place.test(relative('', id).replaceAll('\\', '/'));
}

const adapterCore = {
  name: 'adapter-core',
  async resolveId(specifier, importer, options) {
    if (importer === undefined || !specifier.startsWith('.')) return null;
    const module = await this.resolve(specifier, importer, { ...options, skipSelf: true });
    if (module === null || isOf(ofAdapters, module.id)) return module;
    return { id: './adapter-core.cjs', external: true };
  },
};

/** An audit of a user's tree cannot see what is built in, so a notice names it. */
const notice = {
  name: 'notice',
  generateBundle() {
    const parts = ['msgpackr', 'preact'].map((name) => {
      const { version } = JSON.parse(readFileSync(`node_modules/${name}/package.json`, 'utf8'));
      return `${name} ${version}\n\n${readFileSync(`node_modules/${name}/LICENSE`, 'utf8')}`;
    });
    const source = ['lockmesh contains these packages.\n', ...parts].join('\n');
    this.emitFile({ type: 'asset', fileName: 'NOTICE', source });
  },
};

/** The constants of src/tools/page/document.ts. As strings, they also survive a user's bundler. */
async function buildPage() {
  const { output } = await build({
    input: 'src/tools/page/browser/main.tsx',
    tsconfig: 'src/tools/page/browser/tsconfig.json',
    write: false,
    output: { minify: true },
  });
  const licence = `/* Includes Preact. ${readFileSync('node_modules/preact/LICENSE', 'utf8')}*/`;
  const styles = ['base', 'layout', 'cards', 'pictures'].map((name) => {
    return readFileSync(`src/tools/page/browser/styles/${name}.css`, 'utf8');
  });
  // A browser drops carriage returns before it checks the hashes of the security policy.
  const literal = (text) => JSON.stringify(text.replaceAll('\r', ''));
  return { PAGE_SCRIPT: literal(licence + output[0].code), PAGE_STYLE: literal(styles.join('')) };
}

/** The module that src/sim/trace/page/built.d.ts declares. */
async function writeTracePage() {
  const folder = 'src/sim/trace/page';
  const { output } = await build({
    input: `${folder}/browser/main.ts`,
    tsconfig: `${folder}/browser/tsconfig.json`,
    write: false,
    output: { format: 'iife', strict: true, minify: true },
  });
  const style = readFileSync(`${folder}/browser/style.css`, 'utf8');
  const lines = [
    '// scripts/bundle.js writes this file. Edit the folder `browser`.',
    `export const script = ${JSON.stringify(output[0].code)};`,
    `export const style = ${JSON.stringify(style)};`,
  ];
  writeFileSync(`${folder}/built.js`, lines.join('\n'));
}

/** The constant of src/tools/cli/run/guarded-command.ts. */
async function buildGuard() {
  const { output } = await build({
    ...common,
    input: 'src/tools/cli/run/guard.ts',
    write: false,
    output: { format: 'cjs', comments: false },
  });
  return { GUARD_SCRIPT: JSON.stringify(output[0].code) };
}

/** Only the entries stand at the top. `lazy` has what loads on demand, `parts` what is shared. */
function chunkFileName({ isDynamicEntry, moduleIds, name }) {
  if (name.startsWith('parts/')) return '[name].cjs';
  if (isDynamicEntry) return 'lazy/[name].cjs';
  const [, tool] = /src.tools.(\w+)/.exec(moduleIds.at(-1) ?? '') ?? [];
  return tool === undefined ? 'parts/[name].cjs' : `parts/${tool}/[name].cjs`;
}

const commonjs = { dir, entryFileNames: '[name].cjs', chunkFileNames: chunkFileName };

await writeTracePage();
await build([
  {
    ...common,
    input: { ...entries, cli: 'src/tools/cli/main.ts' },
    plugins: [notice],
    // Otherwise, code shared by the page and the commands moves into cli.cjs, which runs on load.
    experimental: { chunkOptimization: { mergeCommonChunks: false } },
    transform: { ...common.transform, define: { ...(await buildPage()), ...(await buildGuard()) } },
    // Editors read the comments from the types. Node need not parse them at each start.
    output: { ...commonjs, format: 'cjs', comments: { jsdoc: false }, ...parts() },
  },
  {
    ...common,
    input: entries,
    plugins: [dts({ emitDtsOnly: true })],
    // TypeScript 6 looks at no @types by itself.
    output: { ...commonjs, banner: '/// <reference types="node" />', ...parts('.d') },
  },
  {
    ...common,
    input: adapters,
    plugins: [adapterCore, dts()],
    output: {
      dir,
      entryFileNames: '[name].mjs',
      chunkFileNames: '[name].mjs',
      // vitest 3 extends its own Assertion. TypeScript must read that first, or drops our matchers.
      postBanner: ({ fileName }) => (fileName === 'vitest.d.mts' ? "import 'vitest';" : ''),
    },
  },
]);

// In a clone, npx sets this mode only at its first run.
chmodSync(`${dir}/cli.cjs`, 0o755);
