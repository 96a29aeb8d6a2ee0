/** In single-host mode, a protection that fails stops no lock, and causes one `warning` event. */

import fs, { mkdirSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { observePeer } from '../../../src/tools/observer/index.ts';
import { eventually } from '../../support/eventually.ts';
import { createTestPeer, startWatched } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { warningsOf } from '../../support/waiting.ts';
import { withService } from '../jobs/daily-service.ts';

const warningOf = (type, text, cause = expect.anything()) => {
  return { type, message: expect.stringContaining(text), cause };
};

/** Puts a file in the place of a subdirectory, so that even root cannot use that subdirectory. */
function block(name, discover = temporaryFolder()) {
  mkdirSync(dirname(join(discover, name)), { recursive: true, mode: 0o700 });
  writeFileSync(join(discover, name), '');
  return discover;
}

/** Peers in tests list no locks in use. */
function pretendProduction() {
  vi.stubEnv('NODE_ENV', undefined);
  vi.stubEnv('npm_lifecycle_event', undefined);
  onTestFinished(() => vi.unstubAllEnvs());
}

/** Returns the warnings of a peer that takes two locks, and closes. */
async function warningsOfScript(discover) {
  const { peer, warnings } = await startWatched({ discover });
  for (const name of ['x', 'y']) await peer.withLock(name, () => {});
  await peer.close();
  return warnings;
}

test('restarts with a working directory cause no warning', async () => {
  pretendProduction();
  const discover = temporaryFolder();
  for (let count = 0; count < 2; count++) expect(await warningsOfScript(discover)).toEqual([]);
});

test('a token floor that is unreadable at startup is reported to a later listener', async () => {
  const discover = block('token-floor');
  await (await createTestPeer({ discover })).ready();
  // A peer that only joins reads the floor just once, before `createPeer` resolves.
  const { peer, warnings } = await startWatched({ discover });
  await peer.ready();
  expect(warnings).toEqual([warningOf('token-floor', discover)]);
  const { peers } = await observePeer(peer).report();
  const { events } = peers.find(({ id }) => id === peer.id).report;
  expect(events).toContainEqual(expect.objectContaining({ warning: 'token-floor' }));
});

test('saving and reading the locks in use each cause their own warning', async () => {
  pretendProduction();
  const warnings = await warningsOfScript(block('in-use'));
  expect(warnings).toHaveLength(2);
  expect(warnings).toContainEqual(warningOf('locks-in-use', 'Cannot list the locks in use'));
  expect(warnings).toContainEqual(warningOf('locks-in-use', 'Cannot read which locks'));
});

test('one unreadable list of locks in use causes a warning', async () => {
  const warnings = await warningsOfScript(block('in-use/0123456789.sock/file'));
  expect(warnings).toEqual([warningOf('locks-in-use', 'EISDIR')]);
});

test.each(['token-floor', 'in-use'])('a listener can close a peer that lacks %s', async (name) => {
  const discover = temporaryFolder();
  const peer = await createTestPeer({ discover });
  const closed = Promise.withResolvers();
  peer.on('warning', () => void peer.close()).on('close', closed.resolve);
  // The bootstrap reads both subdirectories, in the middle of a step.
  block(name, discover);
  expect(await closed.promise).toBeUndefined();
});

test('a shutdown note that cannot be saved causes a warning', async () => {
  const warnings = await warningsOfScript(block('runs/notes'));
  expect(warnings).toEqual([warningOf('shutdown-note', 'Cannot read or save')]);
});

test.each([
  ['failing', /nothing/, []],
  ['failing', /append notes.*closed/, ['EIO']],
  ['failing', /rename notes.*closed/, ['EIO']],
  ['failing', /flush notes/, ['EIO']],
  ['stalling', /append notes.*closed/, ['in time']],
  ['stalling', /rename notes.*closed/, ['in time']],
])('a restart with a disk that is %s at %s warns of %j', (fault, calls, texts) =>
  withService({}, async (service) => {
    service[fault] = calls;
    const before = warningsOf(service.sim.node('a').peer);
    await service.stop(-30);
    await service.start(-25);
    const after = warningsOf(service.sim.node('a').peer);
    await service.until(-20);
    expect([...before, ...after]).toEqual(texts.map((text) => warningOf('shutdown-note', text)));
  }),
);

// Linux ignores the flag with which macOS locks a file.
test.runIf(process.platform === 'linux')(
  'a disk without file locks on macOS is reported',
  async () => {
    const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
    onTestFinished(() => platform.mockRestore());
    const warnings = await warningsOfScript(temporaryFolder());
    expect(warnings).toEqual([warningOf('exit-detection', 'ignores file locks')]);
  },
);

test.each([
  [['chmodSync'], 0],
  [['unlinkSync'], 0],
  [['chmodSync', 'unlinkSync'], 1],
])('a socket file that resists %j at close() causes %i warnings', async (calls, count) => {
  const { peer, warnings } = await startWatched({ discover: temporaryFolder() });
  await eventually(() => expect(peer.status().state).toBe('ready'));
  const readOnly = Object.assign(new Error('read-only file system'), { code: 'EROFS' });
  const spies = calls.map((call) => vi.spyOn(fs, call).mockThrow(readOnly));
  syncBuiltinESMExports();
  await peer.close().finally(() => {
    for (const spy of spies) spy.mockRestore();
    syncBuiltinESMExports();
  });
  expect(warnings).toEqual(Array(count).fill(warningOf('exit-detection', 'socket file', readOnly)));
});
