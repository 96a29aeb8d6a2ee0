/** `createPeer` on a port that the previous process of the same instance is still using. */

import { copyFileSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { freePorts } from '../../support/free-ports.ts';

async function setUp() {
  const folder = mkdtempSync(join(tmpdir(), 'lockmesh-port-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [port = 0] = await freePorts(1);
  const options = { listen: { host: '127.0.0.1', port }, logger: false } as const;
  return { options, port, oldFile: join(folder, 'old'), stateFile: join(folder, 'state') };
}

test('the peer logs that it waits for the port, and uses its state file only later', async () => {
  const { options, port, oldFile, stateFile } = await setUp();
  await using old = await createPeer({ ...options, stateFile: oldFile });
  const logger = { debug() {}, info() {}, warn: vi.fn(), error() {} };
  const created = createPeer({ ...options, logger, stateFile });
  await vi.waitFor(() => expect(logger.warn).toHaveBeenCalled(), 30_000);
  const message = expect.stringContaining(`Waiting up to 40 s for 127.0.0.1:${port}`);
  expect(logger.warn.mock.calls).toEqual([[expect.anything(), message]]);
  expect(existsSync(stateFile)).toBe(false);
  const { token } = await old.acquire('x');
  // Two peers of one process cannot share a file. The copy is the last write of the old process.
  copyFileSync(oldFile, stateFile);
  await old.close();
  await using peer = await created;
  expect((await peer.acquire('x')).token).toBeGreaterThan(token);
});

test('a peer that fails to start frees its port', async () => {
  const { options, stateFile } = await setUp();
  writeFileSync(stateFile, 'damaged');
  await expect(createPeer({ ...options, stateFile })).rejects.toThrow('a corrupt file');
  await using peer = await createPeer(options);
  await peer.ready();
  expect(peer.status().state).toBe('ready');
});
