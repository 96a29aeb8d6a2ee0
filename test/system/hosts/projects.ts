/** Copies of ./project, with the tarball of the last build. Several hosts share one install. */

import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../../support/project-root.ts';
import { place, run } from '../install/place.ts';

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
const installs = new Map<string, Promise<string>>();
let packing: Promise<string> | undefined;

/** @returns the directory of the project */
export function install(project: Project): Promise<string> {
  return installs.getOrInsertComputed(project.name, () => create(project));
}

async function create({ name, packages, client }: Project): Promise<string> {
  packing ??= run('.', 'npm', 'pack', '--silent', '--ignore-scripts', projectRoot());
  const tarball = (await packing).trim();
  const folder = join(place, name);
  cpSync(join(projectRoot(), 'test/system/hosts/project'), folder, { recursive: true });
  const plugin = client ? 'link:./plugin' : 'file:./plugin';
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name, dependencies: { plugin } }));
  const command = client ? join(await install(clients), 'node_modules/.bin', client) : 'npm';
  await run(name, command, client ? 'add' : 'install', `../${tarball}`, ...packages);
  return folder;
}
