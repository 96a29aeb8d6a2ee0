/**
 * The built package in a process that its host environment has modified. test/system/hosts runs
 * real hosts.
 */

import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { projectRoot } from '../../support/project-root.ts';

function run(program: string): string {
  const main = `(async () => { ${program}; process.exit(); })()`;
  const options = { cwd: projectRoot(), encoding: 'utf8', timeout: 30_000 } as const;
  return execFileSync(process.execPath, ['-e', main], options).trim();
}

test('a lock callback adds no hook to promises', () => {
  const printed = run(`
    const countHookSymbols = () => Object.getOwnPropertySymbols(Promise.resolve()).length;
    const peer = await require('lockmesh').createPeer({ logger: false });
    console.log(String(await peer.withLock('name', countHookSymbols)))`);
  expect(printed).toBe('0');
});

/** Two copies of the package dial each other. `replace` applies to the second copy. */
const twoCopies = (replace: string): string => `
  const { mkdtempSync, rmSync } = require('node:fs');
  const Module = require('node:module');
  const copies = [require('lockmesh')];
  for (const path in require.cache) delete require.cache[path];
  const load = Module._load;
  const stub = (name, value) => {
    Module._load = (asked, ...rest) => (asked === name ? value : load(asked, ...rest));
  };
  ${replace};
  copies.push(require('lockmesh'));
  for (const order of [copies, copies.toReversed()]) {
    const discover = mkdtempSync(require('node:os').tmpdir() + '/host-');
    const peers = [];
    for (const { createPeer } of order) {
      const peer = await createPeer({ discover });
      const size = peers.push(peer) * 5_000;
      console.log((await peer.runOnce('x', () => 'x'.repeat(size), { keep: 60_000 })).length);
    }
    for (const peer of peers.toReversed()) await peer.close();
    rmSync(discover, { recursive: true });
  }`;

test.each([
  ['an empty bufferutil', "stub('bufferutil', {})"],
  ['the browser stub of ws', "stub('ws', () => {})"],
  ['a foreign Uint8Array', "Uint8Array = require('node:vm').runInNewContext('Uint8Array')"],
])('a peer with %s links with an ordinary peer', (_, replace) => {
  expect(run(twoCopies(replace)).split('\n')).toEqual(['5000', '5000', '5000', '5000']);
});
