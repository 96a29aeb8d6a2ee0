/**
 * `main.js [NODE] [WORD…]`: runs one application, with the tarball of the last build, in each host
 * whose name contains a word. NODE is the path of Node 24 or newer, for the hosts that need it.
 * Needs the npm registry and `deno`. It makes namespaces, so it runs as root.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { type Checks, runChecks } from '../../support/run-cases.ts';
import { hosts } from './hosts.ts';
import { checkInstances } from './instances.ts';

const args = process.argv.slice(2);
const path = args.find((it) => it.includes('/'));
const words = args.filter((it) => it !== path);

function newNode(): string {
  const node = resolve(path ?? process.execPath);
  const version = execFileSync(node, ['-p', 'process.versions.node'], { encoding: 'utf8' }).trim();
  const isNew = Number.parseInt(version, 10) >= 24;
  assert.ok(isNew, `This host needs Node 24 or newer, not ${version}. Pass its path`);
  return node;
}

const checks: Checks = {};
for (const [name, host] of Object.entries(hosts)) {
  checks[name] = () => checkInstances(host, host.needsNewNode ? newNode() : process.execPath);
}
await runChecks(checks, words);
