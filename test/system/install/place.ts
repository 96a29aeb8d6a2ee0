/** A directory outside the project, in which a check runs commands as a user would. */

import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export const place: string = mkdtempSync(join(tmpdir(), 'lockmesh-package-'));
process.on('exit', () => rmSync(place, { recursive: true, force: true }));

/** Without what the npm that runs this program has set for it; and quick. */
export const env: NodeJS.ProcessEnv = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_/i.test(name))),
  ...{ npm_config_audit: 'false', npm_config_fund: 'false', npm_config_prefer_offline: 'true' },
  npm_config_update_notifier: 'false',
};

/** Runs one command in a folder of `place`, and ends the program when it fails. */
export function run(folder: string, command: string, ...args: readonly string[]): string {
  const began = performance.now();
  const cwd = join(place, folder);
  const { error, status, stdout, stderr } = spawnSync(command, args, {
    cwd,
    env,
    encoding: 'utf8',
  });
  const seconds = ((performance.now() - began) / 1_000).toFixed(1).padStart(5);
  const line = `${seconds} s  ${folder}: ${[command, ...args].join(' ').replaceAll(place, '…')}`;
  if (status === 0) {
    console.log(`ok     ${line}`);
    return stdout + stderr;
  }
  console.log(`FAILED ${line}\n${stdout ?? ''}${stderr ?? ''}${error?.message ?? ''}`);
  process.exit(1);
}

export function fail(why: string): never {
  console.log(`FAILED ${why}`);
  process.exit(1);
}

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
  if (/install-scripts|deprecated/.test(printed)) fail(`npm warns in ${folder}:\n${printed}`);
  const { packages } = JSON.parse(readFileSync(join(place, folder, 'package-lock.json'), 'utf8'));
  const scripted = Object.keys(packages).filter((name) => packages[name].hasInstallScript);
  if (scripted.length > 0) fail(`These have an install script: ${scripted.join(', ')}`);
}

/** Gives pnpm and Yarn the registry of npm, without telemetry or checks for updates. */
export function shareRegistry(): void {
  const registry = run('.', 'npm', 'config', 'get', 'registry', '--silent').trim();
  Object.assign(env, { npm_config_registry: registry, YARN_NPM_REGISTRY_SERVER: registry });
  Object.assign(env, { pnpm_config_update_notifier: 'false', YARN_ENABLE_TELEMETRY: '0' });
  // Yarn 1 would otherwise take an earlier tarball with the same name from its cache.
  const cache = `cache-folder "${join(place, 'yarn-cache')}"`;
  const settings = [`registry "${registry}"`, 'disable-self-update-check true', cache];
  writeFileSync(join(place, '.yarnrc'), settings.join('\n'));
}
