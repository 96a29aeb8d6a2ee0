/**
 * `npm run test:windows`: runs the cases in Node for Windows. On Linux, it needs Wine, and the path
 * of node.exe in NODE_EXE.
 */

import assert from 'node:assert/strict';
import { bugs, onWindows } from '../../search/mutation/mutants.ts';
import { plant } from '../../search/mutation/mutate.ts';
import { withBuild } from '../../search/mutation/real-processes.ts';
import { type Cases, readFlags, runCases } from '../../support/run-cases.ts';
import { cases } from './cases.ts';
import { secondMesh } from './ends.ts';
import { openWindowsNode } from './windows-node.ts';

const player = 'dist/test/system/windows/play.js';
const all: Cases = {};
for (const name of Object.keys(cases)) {
  all[name] = async () => void process.stdout.write(node(player, name));
}
for (const bug of bugs.filter(({ check }) => check.startsWith(onWindows))) {
  const name = bug.check.slice(onWindows.length);
  all[`the planted bug ${bug.name} is found`] = () =>
    withBuild(plant(bug), async (build) => {
      assert.throws(() => node(player, name, build), new RegExp(secondMesh));
    });
}
const flags = readFlags();
const node = flags.list ? () => '' : openWindowsNode();
await runCases(all, flags);
