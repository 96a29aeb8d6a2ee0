/** In single-host mode, tokens keep increasing after the clock is set back (rule 13.24). */

import { execFileSync } from 'node:child_process';
import fs, { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { callInPool } from '../../../src/peer/runtime/disk-thread.ts';
import { TokenFloorFiles } from '../../../src/peer/runtime/token-floor-files.ts';
import { aheadMs, noStamp, stampAt } from '../../../src/protocol/model/clock.ts';
import { eventually } from '../../support/eventually.ts';
import { projectRoot } from '../../support/project-root.ts';
import { createTestPeer, startWatched, untilSettled } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const yearMs = 365 * 86_400_000;

const floorsIn = (directory) => readdirSync(join(directory, 'token-floor'));
const tokenFrom = (peer) => peer.withLock('x', ({ token }) => token);

function leaveFile(directory, name) {
  mkdirSync(join(directory, 'token-floor'), { recursive: true });
  writeFileSync(join(directory, 'token-floor', name), '');
}

/** Leaves the file of a peer whose clock was `ms` ahead, and returns its bound. */
function leaveFloor(directory, ms) {
  const wall = Date.now() + ms;
  leaveFile(directory, `${stampAt(wall)}-${wall}`);
  return stampAt(wall);
}

async function runScript(discover) {
  const peer = await createTestPeer({ discover });
  const token = await tokenFrom(peer);
  await peer.close();
  return token;
}

test('restarts leave one file, and do not push tokens ahead of the clock', async () => {
  const discover = temporaryFolder();
  for (let count = 0; count < 4; count++) {
    expect(aheadMs(await runScript(discover), Date.now())).toBeLessThanOrEqual(0);
  }
  await tokenFrom(await createTestPeer({ discover }));
  await eventually(() => expect(floorsIn(discover)).toHaveLength(1));
});

test('scripts that exit right after their lock leave one file', () => {
  const discover = temporaryFolder();
  const program = `require(process.argv[1]).createPeer({ discover: process.argv[2] })
    .then((peer) => peer.withLock('x', () => {})).then(() => process.exit())`;
  const args = ['-e', program, join(projectRoot(), 'dist/package/index.cjs'), discover];
  for (let count = 0; count < 3; count++) execFileSync(process.execPath, args);
  expect(floorsIn(discover)).toHaveLength(1);
});

test('a bootstrap replaces the floor only if it is ahead of the clock', () => {
  const discover = temporaryFolder();
  const open = () => new TokenFloorFiles(discover).open(noStamp);
  const usual = leaveFloor(discover, 0);
  const files = floorsIn(discover);
  expect([open(), open(), floorsIn(discover)]).toEqual([usual, usual, files]);
  leaveFloor(discover, yearMs);
  const [first, second] = [open(), open()];
  expect(aheadMs(second, 0) - aheadMs(first, 0)).toBe(200);
  expect(floorsIn(discover)).toEqual([expect.stringMatching(/^\d+-\d+$/)]);
});

test('a bootstrap that cannot reserve its tokens keeps the floor, and reports the error', () => {
  const discover = temporaryFolder();
  const bound = leaveFloor(discover, yearMs);
  const files = floorsIn(discover);
  const full = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
  const create = vi.spyOn(fs, 'appendFileSync').mockThrow(full);
  syncBuiltinESMExports();
  onTestFinished(() => {
    create.mockRestore();
    syncBuiltinESMExports();
  });
  const floor = Object.assign(new TokenFloorFiles(discover), { onError: vi.fn() });
  expect(floor.open(noStamp)).toBeGreaterThan(bound);
  expect([floor.onError.mock.calls, floorsIn(discover)]).toEqual([[[full]], files]);
});

test('a save that ends after close() keeps the seal of a shutdown note (rule 15.30)', async () => {
  const discover = temporaryFolder();
  const changeTime = () => statSync(discover, { bigint: true }).ctimeNs;
  leaveFloor(discover, -1_000);
  const { readdir } = fs.promises;
  let freePool = () => {};
  const busyPool = new Promise((resolve) => {
    freePool = resolve;
  });
  const list = vi.spyOn(fs.promises, 'readdir').mockImplementation(async (path) => {
    await busyPool;
    return readdir(path);
  });
  onTestFinished(() => list.mockRestore());
  await runScript(discover);
  const sealed = changeTime();
  freePool();
  await eventually(() => expect(list).toHaveResolved());
  await eventually(() => expect(floorsIn(discover)).toHaveLength(1));
  expect(changeTime()).toBe(sealed);
});

test('a running peer restores a deleted floor', async () => {
  const discover = temporaryFolder();
  const peer = await createTestPeer({ discover });
  await tokenFrom(peer);
  await eventually(() => expect(floorsIn(discover)).toHaveLength(1));
  rmSync(join(discover, 'token-floor'), { recursive: true });
  await eventually(async () => {
    await tokenFrom(peer);
    expect(floorsIn(discover)).toHaveLength(1);
  });
});

test('restarts add the margin for lost writes only once after a correction', async () => {
  const discover = temporaryFolder();
  leaveFloor(discover, yearMs);
  const tokens = [await runScript(discover), await runScript(discover), await runScript(discover)];
  expect(aheadMs(tokens[2], 0) - aheadMs(tokens[0], 0)).toBeLessThan(1_000);
});

test('a mesh whose tokens are years ahead takes new peers without a warning', async () => {
  const discover = temporaryFolder();
  let last = leaveFloor(discover, 10 * yearMs);
  const all = await Promise.all([1, 2, 3].map(() => startWatched({ discover })));
  const early = await Promise.all(all.map(({ peer }) => tokenFrom(peer)));
  expect(Math.min(...early)).toBeGreaterThan(last);
  await untilSettled(all.map(({ peer }) => peer));
  all.push(await startWatched({ discover }), await startWatched({ discover }));
  for (const { peer } of all) {
    const token = await tokenFrom(peer);
    expect(token).toBeGreaterThan(last);
    last = token;
  }
  expect(all.flatMap(({ warnings }) => warnings)).toEqual([]);
});

test('a file whose name is no token is ignored', async () => {
  const discover = temporaryFolder();
  for (const name of ['99999999999999999-1', 'x']) leaveFile(discover, name);
  expect(aheadMs(await runScript(discover), Date.now())).toBeLessThanOrEqual(0);
});

test('a disk that takes no writes costs no grant, and causes one warning', async () => {
  const full = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
  const create = vi.spyOn(fs.promises, 'appendFile').mockRejectedValue(full);
  onTestFinished(() => create.mockRestore());
  const { peer, warnings } = await startWatched({ discover: temporaryFolder() });
  await eventually(async () => {
    await tokenFrom(peer);
    expect(create.mock.calls.length).toBeGreaterThan(2);
  });
  const message = expect.stringMatching(/^Cannot keep the latest fencing token in .*no space left/);
  expect(warnings).toEqual([{ type: 'token-floor', message, cause: full }]);
});

test('no write follows close(), so that the caller can remove the directory', async () => {
  const { mkdir } = fs.promises;
  const steps = [];
  const peer = await createTestPeer({ discover: temporaryFolder() });
  const spies = [
    vi.spyOn(fs.promises, 'appendFile').mockImplementation(async () => steps.push('append')),
    // The first save is still creating the directory when the peer saves synchronously.
    vi.spyOn(fs.promises, 'mkdir').mockImplementation(async (path, mode) => {
      while (!fs.existsSync(path)) await nextTurn();
      await nextTurn();
      steps.push('mkdir');
      return await mkdir(path, mode);
    }),
  ];
  for (const spy of spies) onTestFinished(() => spy.mockRestore());
  await tokenFrom(peer);
  await peer.close();
  steps.push('closed');
  await callInPool('readdir', '.');
  await callInPool('readdir', '.');
  expect(steps).toEqual(['mkdir', 'closed']);
});
