/**
 * `npm run test:hosts -- [NODE]`: runs one application, with the tarball of the last build, in each
 * host. NODE is the path of Node 24 or newer, for the hosts that need it. Needs the npm registry
 * and `deno`.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { asRoot, type Cases, readFlags, runCases } from '../../support/run-cases.ts';
import { hosts } from './hosts.ts';
import { checkInstances } from './instances.ts';

const flags = readFlags('[NODE]\nNODE is the path of Node 24 or newer.');

function newNode(): string {
  const node = resolve(flags.nodes[0] ?? process.execPath);
  const version = execFileSync(node, ['-p', 'process.versions.node'], { encoding: 'utf8' }).trim();
  const isNew = Number.parseInt(version, 10) >= 24;
  assert.ok(isNew, `This host needs Node 24 or newer, not ${version}. Pass its path`);
  return node;
}

const cases: Cases = {};
for (const [name, host] of Object.entries(hosts)) {
  cases[name] = asRoot(() =>
    checkInstances(host, host.needsNewNode ? newNode() : process.execPath),
  );
}
await runCases(cases, flags);
