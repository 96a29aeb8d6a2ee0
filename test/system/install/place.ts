/** A directory outside the project, in which a test runs commands as a user would. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** Runs one command in a directory of `place`. @returns its output, unless it fails */
export type Run = (folder: string, command: string, ...args: readonly string[]) => Promise<string>;

/** The name is short, because the directory contains sockets. */
export const place: string = join(tmpdir(), `lockmesh-package-${randomBytes(3).toString('hex')}`);

/** npm and Vitest set these. A user has none of them, and peers would count as development. */
const runnerVariable = /^(npm_.*|NODE_ENV|NODE_PATH|TEST|VITEST.*)$/i;

const env: NodeJS.ProcessEnv = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !runnerVariable.test(name))),
  npm_config_audit: 'false',
  npm_config_fund: 'false',
  npm_config_prefer_offline: 'true',
  npm_config_update_notifier: 'false',
};

/** For `beforeAll`. @returns a function that removes the directory */
export function createPlace(): () => void {
  mkdirSync(place);
  return () => rmSync(place, { recursive: true, force: true });
}

/** @param PATH where the commands are found */
export function runWith(PATH: string | undefined): Run {
  return async (folder, command, ...args) => {
    const options = { cwd: join(place, folder), env: { ...env, PATH } };
    const { stdout, stderr } = await promisify(execFile)(command, args, options).catch((error) => {
      assert.fail(`In ${folder}: ${error.message}\n${error.stdout}`);
    });
    return stdout + stderr;
  };
}

export const run: Run = runWith(env.PATH);

/** Makes a project with the programs of users. */
export function createProject(
  folder: string,
  devDependencies: Readonly<Record<string, string>>,
): void {
  cpSync('test/system/install/user', join(place, folder), { recursive: true });
  const project = { name: folder, private: true, devDependencies };
  writeFileSync(join(place, folder, 'package.json'), JSON.stringify(project));
}

/**
 * lockmesh must have no install script that npm asks users to approve.
 *
 * @param printed what npm printed when it installed lockmesh alone
 */
export function requireQuietInstall(folder: string, printed: string): void {
  assert.doesNotMatch(printed, /install-scripts|deprecated/);
  const { packages } = JSON.parse(readFileSync(join(place, folder, 'package-lock.json'), 'utf8'));
  const scripted = Object.keys(packages).filter((name) => packages[name].hasInstallScript);
  assert.deepEqual(scripted, [], `These have an install script: ${scripted.join(', ')}`);
}

/** Gives pnpm and Yarn the registry of npm, without telemetry or checks for updates. */
export async function shareRegistry(): Promise<void> {
  const registry = (await run('.', 'npm', 'config', 'get', 'registry', '--silent')).trim();
  Object.assign(env, { npm_config_registry: registry, YARN_NPM_REGISTRY_SERVER: registry });
  Object.assign(env, { pnpm_config_update_notifier: 'false', YARN_ENABLE_TELEMETRY: '0' });
  // Yarn 1 would otherwise take an earlier tarball with the same name from its cache.
  const cache = `cache-folder "${join(place, 'yarn-cache')}"`;
  const settings = [`registry "${registry}"`, 'disable-self-update-check true', cache];
  writeFileSync(join(place, '.yarnrc'), settings.join('\n'));
}
