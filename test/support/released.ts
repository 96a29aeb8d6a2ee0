/**
 * The releases whose peers and programs must work with the current code. Each is built from the Git
 * history in a temporary directory, with the dependencies in its own lock file.
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build as bundle } from 'rolldown';
import { projectRoot } from './project-root.ts';

export interface Release {
  readonly commit: string;
  /** The directory of ids.ts, input.ts and output.ts. */
  readonly model: string;
  /** The directory of events.ts. */
  readonly api: string;
  /** The tests of its examples that main.ts leaves to compat.ts, as patterns. */
  readonly skipped: readonly string[];
}

export interface BuiltRelease extends Release {
  /** Has the sources, and their dependencies. */
  readonly folder: string;
  readonly entry: string;
}

const usual = { model: 'src/protocol/model', api: 'src/peer/api', skipped: [] };

/** Oldest first. The first three all have the version 0.1.0, so a commit identifies a release. */
export const releases: readonly Release[] = [
  {
    commit: '7da2199', // 0.1.0
    model: 'src/protocol',
    api: 'src/peer',
    // What examples/simulate.ts prints has the wording of messages, which may change. And leader.ts
    // expects `election.run()` to reject when the program closes its peer: it resolves now.
    skipped: ['simulate finds', 'leader is seen'],
  },
  { commit: '40e1636', ...usual }, // 0.1.0
  { commit: '4c293409', ...usual }, // 0.1.0
  { commit: 'd64ef6bf', ...usual }, // 0.2.0
  { commit: 'ff235ef4', ...usual }, // 0.3.0
  { commit: '29054ce6', ...usual }, // 0.4.0
  { commit: 'b91cc7a3', ...usual }, // 0.5.0
  { commit: '84790533', ...usual }, // 0.6.0
  { commit: '4acbe076', ...usual }, // 0.7.0
  { commit: '9524840d', ...usual }, // 0.7.1
  { commit: 'eb30bfa1', ...usual }, // 0.7.2
];

/** The first release with each feature. All later releases have it too. */
const firstReleaseWith = {
  /** Peers answer observers. */
  reports: '40e1636',
  /** The `discover` option, and records of jobs. */
  discover: '4c293409',
  /** Peers take over an exited process's locks in single-host mode (rule 13.16). */
  takeovers: 'd64ef6bf',
  /** `discover` accepts `kubernetes:`. */
  kubernetes: 'd64ef6bf',
  /** Every survivor carries its locks into a new mesh in single-host mode (rule 13.17). */
  carriedLocks: 'ff235ef4',
  /** Peers on macOS write and read `NAME.held`, which proves an exit. */
  heldFile: 'ff235ef4',
  /** Holders renew the votes of exited voters (rule 13.21). */
  exitedVoterRenewal: '29054ce6',
  /** Job runs are saved to disk in single-host mode (rule 15.20). */
  savedRuns: '29054ce6',
  /** A run starts late after a graceful restart (rule 15.30). */
  shutdownNotes: '4acbe076',
  /** A single voter probes its members' ports, and `doctor` reports the closed ones. */
  memberProbes: '4acbe076',
} as const;

export function supports(
  release: Pick<Release, 'commit'>,
  feature: keyof typeof firstReleaseWith,
): boolean {
  return positionOf(release.commit) >= positionOf(firstReleaseWith[feature]);
}

function positionOf(commit: string): number {
  const position = releases.findIndex((release) => release.commit === commit);
  assert(position >= 0, `${commit} is not a release`);
  return position;
}

/** How much of the output of a failed program is shown. */
const linesMax = 40;

/** A program that has not ended by then is killed. */
const runMsMax = 100_000;

export const compilerFile: string = join(projectRoot(), 'node_modules/typescript/bin/tsc');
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

/** @returns a new directory, which is removed when this process exits */
export function folderUntilExit(): string {
  const folder = mkdtempSync(join(tmpdir(), 'lockmesh-released-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  return folder;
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
    transform: { target: 'node20.19' },
    output: { dir: 'dist/peer' },
  });
  return join(folder, 'dist/peer/index.js');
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
