/**
 * A state file whose directory is temporarily not writable.
 */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';

const folder = mkdtempSync(join(tmpdir(), 'lockmesh-'));

afterEach(() => rmSync(folder, { recursive: true, force: true }));

test('a peer reports that it cannot write its state file, and votes once it can', async () => {
  const place = join(folder, 'state');
  const stateFile = join(place, 'lock.state');
  const peer = await createPeer({ stateFile, logger: false });
  expect(peer.status().state).toBe('ready');
  // Replace the directory with a file, so that even root cannot write into it.
  rmSync(place, { recursive: true });
  writeFileSync(place, '');
  const error: unknown = await peer.acquire('x', { timeout: 300 }).catch((why: unknown) => why);
  const why = `Cannot write state file ${stateFile}: part of the path is a file`;
  expect(error).toMatchObject({ message: expect.stringContaining(`Check local (${why}`) });
  expect(peer.status()).toMatchObject({
    state: 'unready',
    voters: [{ state: 'recovering', reason: expect.stringContaining(why) }],
  });
  rmSync(place);
  const lock = await peer.acquire('x');
  expect(lock.held).toBe(true);
  while (peer.status().state !== 'ready') await sleep(10);
  await peer.close();
});
