/**
 * The released version, whose peers and programs must work with today's: its sources from the git
 * history, with the dependencies of its own lock file, built in a temporary folder.
 */

import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { projectRoot } from '../project-root.ts';

export const releasedCommit = '7da2199';

/** How much of the output of a failed program is shown. */
const linesMax = 40;

/** A program that has not ended by then is killed. */
const runMsMax = 100_000;

export const compilerFile: string = join(projectRoot(), 'node_modules/typescript/bin/tsc');

/** Runs a program to its end. @throws {Error} with what it printed, unless it ends with 0 */
export async function run(file: string, args: readonly string[], cwd: string): Promise<void> {
  try {
    await promisify(execFile)(file, args, { cwd, timeout: runMsMax });
  } catch (error) {
    const { stdout = '', stderr = '' } = error as { stdout?: string; stderr?: string };
    const printed = `${stdout}${stderr}`.trim().split('\n').slice(0, linesMax).join('\n');
    throw new Error(`"${[file, ...args].join(' ')}" failed in ${cwd}:\n${printed}`);
  }
}

/** @returns the folder with the sources of the released version, and its built `dist/src/peer` */
export async function buildReleased(): Promise<string> {
  const root = projectRoot();
  await requireHistory(root);
  const folder = mkdtempSync(join(tmpdir(), 'lockmesh-released-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const archive = join(folder, 'released.tar');
  await run('git', ['archive', '--output', archive, releasedCommit], root);
  await run('tar', ['-xf', archive], folder);
  const quietly = ['--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
  await run('npm', ['ci', '--omit=dev', ...quietly], folder);
  const config = join(folder, 'tsconfig.released.json');
  const own = { extends: './tsconfig.json', compilerOptions: { types: [] }, include: ['src/peer'] };
  writeFileSync(config, JSON.stringify(own));
  await run(process.execPath, [compilerFile, '-p', config, '--noCheck'], folder);
  return folder;
}

async function requireHistory(root: string): Promise<void> {
  try {
    await run('git', ['cat-file', '-e', `${releasedCommit}^{commit}`], root);
  } catch {
    throw new Error(
      `Cannot build the released version: commit ${releasedCommit} is not in the git history. ` +
        'If this is a shallow clone, run "git fetch --unshallow" and try again.',
    );
  }
}
