/**
 * Checks that programs written for a release work with the current code. The release's examples and
 * each of its exports must compile against the current types. Its examples must run and print what
 * its own tests expect, and the scripts that its README names must exist.
 */

import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { projectRoot } from '../../support/project-root.ts';
import { type BuiltRelease, compilerFile, run, runnerFile } from '../../support/released.ts';
import { rewordSource } from './wording.ts';

/** The modules of the package, with the lists of their exports. A release may lack a module. */
const modules = {
  lockmesh: 'exports.txt',
  'lockmesh/env': 'exports-env.txt',
  'lockmesh/health': 'exports-health.txt',
  'lockmesh/metrics': 'exports-metrics.txt',
  'lockmesh/observer': 'exports-observer.txt',
  'lockmesh/sim': 'exports-sim.txt',
  'lockmesh/sim/fast-check': 'exports-sim-fast-check.txt',
  'lockmesh/sim/vitest': 'exports-sim-vitest.txt',
} as const;

/** What is copied from the released version: its programs, and the lists of its exports. */
const copied = ['examples', 'test/tidy', 'vitest.config.ts'];

/** @throws {Error} what does not work, as the compiler or the test says it */
export async function requirePrograms(release: BuiltRelease): Promise<void> {
  const folder = await requireTypes(release);
  const test = 'test/examples.integration.test.ts';
  const source = readFileSync(join(release.folder, test), 'utf8');
  writeFileSync(join(folder, test), rewordSource(test, source));
  const pattern = `^${release.skipped.map((name) => `(?!.*${name})`).join('')}`;
  await run(process.execPath, [runnerFile, 'run', test, '--reporter=dot', '-t', pattern], folder);
}

/** The part that runs no program. @returns the directory with the compiled examples */
export async function requireTypes(release: BuiltRelease): Promise<string> {
  const released = release.folder;
  requireScripts(released);
  const folder = join(released, 'programs');
  mkdirSync(join(folder, 'exports'), { recursive: true });
  for (const path of copied) cpSync(join(released, path), join(folder, path), { recursive: true });
  linkPackages(folder, projectRoot());
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module' }));
  writeExports(folder);
  writeComparison(folder);
  await writeTypes(released);
  shareTypes(release);
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(configOfPrograms));
  await run(process.execPath, [compilerFile, '-p', folder], folder);
  return folder;
}

const configOfPrograms = {
  extends: '../tsconfig.json',
  compilerOptions: {
    paths: {},
    rootDir: '.',
    outDir: 'dist',
    isolatedDeclarations: false,
    verbatimModuleSyntax: false,
  },
  include: ['examples', 'exports'],
  // These need packages that the project does not install.
  exclude: ['examples/libraries'],
};

/** Writes the types of the release to its `dist/src/peer`. */
async function writeTypes(released: string): Promise<void> {
  const config = join(released, 'tsconfig.released.json');
  const compilerOptions = { emitDeclarationOnly: true, noCheck: true, types: [] };
  const own = { extends: './tsconfig.json', compilerOptions, include: ['src/peer'] };
  writeFileSync(config, JSON.stringify(own));
  await run(process.execPath, [compilerFile, '-p', config], released);
}

/** Links the packages of the project, and the directory `lockmesh` under that name. */
export function linkPackages(folder: string, lockmesh: string): void {
  const root = projectRoot();
  mkdirSync(join(folder, 'node_modules'));
  for (const name of readdirSync(join(root, 'node_modules'))) {
    symlinkSync(join(root, 'node_modules', name), join(folder, 'node_modules', name));
  }
  symlinkSync(lockmesh, join(folder, 'node_modules/lockmesh'));
}

/** Writes one program for each module, which names all that the released version exports. */
function writeExports(folder: string): void {
  for (const [module, list] of Object.entries(modules)) {
    if (!existsSync(join(folder, 'test/tidy', list))) continue;
    const program = `export { ${exportsIn(folder, list).join(', ')} } from '${module}';`;
    writeFileSync(join(folder, 'exports', list.replace('.txt', '.ts')), program);
  }
  const core = join(folder, '../src/protocol/index.ts');
  const compiled = ts.createProgram([core], { noLib: true, types: [] });
  const checker = compiled.getTypeChecker();
  const module = checker.getSymbolAtLocation(compiled.getSourceFile(core) as ts.SourceFile);
  const names = checker.getExportsOfModule(module as ts.Symbol).map(({ name }) => name);
  const program = `export { ${names.join(', ')} } from 'lockmesh/protocol';`;
  writeFileSync(join(folder, 'exports/protocol.ts'), program);
}

/** Writes a program that compiles only if today's exports can replace the released ones. */
function writeComparison(folder: string): void {
  const options = exportsIn(folder, modules.lockmesh).filter((name) => name.endsWith('Options'));
  const program = [
    "import type * as released from '../../dist/src/peer/index.js';",
    "import * as today from 'lockmesh';",
    'export const values: typeof released = today;',
    ...options.map((name) => `export const of${name} = (o: released.${name}): today.${name} => o;`),
  ];
  writeFileSync(join(folder, 'exports/comparison.ts'), program.join('\n'));
}

function exportsIn(folder: string, list: string): readonly string[] {
  const text = readFileSync(join(folder, 'test/tidy', list), 'utf8');
  const headlines = text.matchAll(/^(?:interface |type |class )?(\w+)/gm);
  return [...headlines].map(([, name = '']) => name);
}

/**
 * Ids are branded by a symbol of their module, which must be the same one for both versions. And
 * traces and warnings may tell of more than the released version knew.
 */
function shareTypes({ api, folder, model }: BuiltRelease): void {
  const today = JSON.stringify(join(projectRoot(), 'dist/package/protocol.cjs'));
  for (const module of ['ids', 'input', 'output']) {
    const file = join(folder, 'dist', model, `${module}.d.ts`);
    writeFileSync(file, `export * from ${today};`);
  }
  const events = join(folder, 'dist', api, 'events.d.ts');
  const shared = "export type WarningType = import('lockmesh').WarningType;";
  const text = readFileSync(events, 'utf8');
  writeFileSync(events, text.replace(/export type WarningType =[^;]*;/, shared));
}

/** These scripts only selected a suite of `test:faults`, which is not part of the package. */
const droppedAliases = ['kinds', 'scale'];

function requireScripts(released: string): void {
  const readme = readFileSync(join(released, 'README.md'), 'utf8');
  const { scripts } = JSON.parse(readFileSync(join(projectRoot(), 'package.json'), 'utf8'));
  for (const [, name = ''] of readme.matchAll(/npm run ([\w:]+)/g)) {
    if (name in scripts || droppedAliases.includes(name)) continue;
    throw new Error(`The script ${name}, which was released, is missing`);
  }
}
