/** Copies of ./project, with the tarball of the last build. Several hosts share one install. */

import { cpSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../../support/project-root.ts';
import { place, run, shareRegistry } from '../install/place.ts';

export interface Project {
  readonly name: string;
  readonly packages: readonly string[];
  /** By default, npm installs. */
  readonly client?: 'pnpm' | 'yarn';
}

const clients: Project = {
  name: 'clients',
  packages: ['pnpm@12.31.0', '@yarnpkg/cli-dist@4.19.0'],
};
let tarball: string | undefined;

/** @returns the directory of the project */
export function install({ name, packages, client }: Project): string {
  const folder = join(place, name);
  if (existsSync(folder)) return folder;
  tarball ??= run('.', 'npm', 'pack', '--silent', '--ignore-scripts', projectRoot()).trim();
  cpSync(join(projectRoot(), 'test/system/hosts/project'), folder, { recursive: true });
  const plugin = client ? 'link:./plugin' : 'file:./plugin';
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name, dependencies: { plugin } }));
  if (client) shareRegistry();
  const command = client ? join(install(clients), 'node_modules/.bin', client) : 'npm';
  run(name, command, client ? 'add' : 'install', `../${tarball}`, ...packages);
  return folder;
}
