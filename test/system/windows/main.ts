/**
 * `main.js [WORD…]`: plays each case whose name contains a word, in Node for Windows. On Linux, it
 * needs Wine, and the path of node.exe in NODE_EXE.
 */

import assert from 'node:assert/strict';
import { bugs, onWindows } from '../../search/bugs/bugs.ts';
import { plant } from '../../search/bugs/plant.ts';
import { withBuild } from '../../search/bugs/real-processes.ts';
import { type Checks, runChecks } from '../../support/run-cases.ts';
import { cases } from './cases.ts';
import { secondMesh } from './ends.ts';
import { openWindowsNode } from './windows-node.ts';

const node = openWindowsNode();
const player = 'dist/test/system/windows/play.js';
const checks: Checks = {};
for (const name of Object.keys(cases)) {
  checks[name] = async () => void process.stdout.write(node(player, name));
}
for (const bug of bugs.filter(({ check }) => check.startsWith(onWindows))) {
  const name = bug.check.slice(onWindows.length);
  checks[`the planted bug ${bug.name} is found`] = () =>
    withBuild(plant(bug), async (build) => {
      assert.throws(() => node(player, name, build), new RegExp(secondMesh));
    });
}
await runChecks(checks, process.argv.slice(2));
