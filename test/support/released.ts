/**
 * The releases that the current code is tested against. Each is built from the Git history in a
 * temporary directory, with the dependencies in its own lock file.
 */

import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build as bundle } from 'rolldown';
import { projectRoot } from './project-root.ts';
import { removeAtExit } from './remove-at-exit.ts';

export interface Release {
  readonly commit: string;
  /** The source file of the CLI. */
  readonly cli: string;
}

export interface BuiltRelease extends Release {
  /** Has the sources, and their dependencies. */
  readonly folder: string;
  readonly entry: string;
}

/** Its programs must keep working, and its meshes must upgrade one instance at a time. */
export const lastRelease: Release & { readonly version: string } = {
  commit: 'd854192f',
  cli: 'src/tools/cli/main.ts',
  version: '0.9.0',
};

/** The newest release whose wire version the current code refuses: 0.8.0. */
export const refusedRelease: Release = { commit: '76cbc89c', cli: 'src/tools/cli/main.ts' };

/** How much of the output of a failed program is shown. */
const linesMax = 40;

/** A program that has not ended by then is killed. */
const runMsMax = 100_000;

export const runnerFile: string = join(projectRoot(), 'node_modules/vitest/vitest.mjs');

/** Runs a program to its end. @throws {Error} with what it printed, unless it ends with 0 */
export async function run(
  file: string,
  args: readonly string[],
  cwd: string,
  timeout: number = runMsMax,
): Promise<void> {
  try {
    await promisify(execFile)(file, args, { cwd, timeout });
  } catch (error) {
    const { stdout = '', stderr = '' } = error as { stdout?: string; stderr?: string };
    const printed = `${stdout}${stderr}`.trim().split('\n').slice(0, linesMax).join('\n');
    throw new Error(`"${[file, ...args].join(' ')}" failed in ${cwd}:\n${printed}`);
  }
}

/** @returns a new directory, which is removed when the process exits */
export function folderUntilExit(): string {
  return removeAtExit(mkdtempSync(join(tmpdir(), 'lockmesh-released-')));
}

/** @returns a new directory with the files of the release */
export async function unpack({ commit }: Release): Promise<string> {
  await requireHistory(projectRoot(), commit);
  const folder = folderUntilExit();
  const archive = join(folder, 'released.tar');
  await run('git', ['archive', '--output', archive, commit], projectRoot());
  await run('tar', ['-xf', archive], folder);
  return folder;
}

export async function build(release: Release): Promise<BuiltRelease> {
  const root = projectRoot();
  const folder = await unpack(release);
  const quietly = ['--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
  await run('npm', ['ci', '--omit=dev', ...quietly], folder);
  // A release that bundles msgpackr has it among its development dependencies.
  const codec = 'node_modules/msgpackr';
  if (!existsSync(join(folder, codec))) symlinkSync(join(root, codec), join(folder, codec));
  return { ...release, folder, entry: await bundlePeer(folder) };
}

/** Bundles the sources in `folder` into its `dist/peer`. @returns the path of the entry point */
export async function bundlePeer(folder: string): Promise<string> {
  await bundle({
    cwd: folder,
    input: './src/peer/index.ts',
    platform: 'node',
    external: /^(?!@oxc-project)[@a-z]/,
    transform: { target: 'node26' },
    output: { dir: 'dist/peer' },
  });
  return join(folder, 'dist/peer/index.js');
}

/** Bundles a release's CLI, without the web pages. @returns the path of the program */
export async function bundleCli({ cli, folder }: BuiltRelease): Promise<string> {
  await bundle({
    cwd: folder,
    input: `./${cli}`,
    platform: 'node',
    // Only a full build generates built.js, which is part of the trace viewer.
    external: [/^(?!@oxc-project)[@a-z]/, /\/built\.js$/],
    transform: { target: 'node26' },
    output: { dir: 'dist/cli' },
  });
  return join(folder, 'dist/cli/main.js');
}

async function requireHistory(root: string, commit: string): Promise<void> {
  try {
    await run('git', ['cat-file', '-e', `${commit}^{commit}`], root);
  } catch {
    throw new Error(
      `Cannot build a release: commit ${commit} is not in the git history. ` +
        'If this is a shallow clone, run "git fetch --unshallow" and try again.',
    );
  }
}
