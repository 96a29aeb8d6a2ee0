/**
 * The releases, whose peers and programs must work with today's code. Each is built in a temporary
 * folder, from the git history, with the dependencies of its own lock file.
 */

import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { projectRoot } from '../project-root.ts';

export interface Release {
  readonly commit: string;
  /** Whether its peers answer observers. */
  readonly canReport: boolean;
  /** The folder of ids.ts, input.ts and output.ts. */
  readonly model: string;
  /** The folder of events.ts. */
  readonly api: string;
  /** The tests of its examples that today's code need not pass, as patterns. */
  readonly skipped: readonly string[];
}

export interface BuiltRelease extends Release {
  /** Has the sources, and the built `dist/src/peer`. */
  readonly folder: string;
  readonly entry: string;
}

export const releases: readonly Release[] = [
  {
    commit: '7da2199',
    canReport: false,
    model: 'src/protocol',
    api: 'src/peer',
    // What examples/simulate.ts prints has the wording of messages, which may change. And leader.ts
    // expects `election.run()` to reject when the program closes its peer: it resolves now.
    skipped: ['simulate finds', 'leader is seen'],
  },
  {
    commit: '40e1636',
    canReport: true,
    model: 'src/protocol/model',
    api: 'src/peer/api',
    skipped: [],
  },
];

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

export async function build(release: Release): Promise<BuiltRelease> {
  const root = projectRoot();
  await requireHistory(root, release.commit);
  const folder = mkdtempSync(join(tmpdir(), 'lockmesh-released-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const archive = join(folder, 'released.tar');
  await run('git', ['archive', '--output', archive, release.commit], root);
  await run('tar', ['-xf', archive], folder);
  const quietly = ['--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
  await run('npm', ['ci', '--omit=dev', ...quietly], folder);
  // A release that bundles msgpackr has it among its development dependencies.
  const codec = 'node_modules/msgpackr';
  if (!existsSync(join(folder, codec))) symlinkSync(join(root, codec), join(folder, codec));
  const config = join(folder, 'tsconfig.released.json');
  const own = { extends: './tsconfig.json', compilerOptions: { types: [] }, include: ['src/peer'] };
  writeFileSync(config, JSON.stringify(own));
  await run(process.execPath, [compilerFile, '-p', config, '--noCheck'], folder);
  return { ...release, folder, entry: join(folder, 'dist/src/peer/index.js') };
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
