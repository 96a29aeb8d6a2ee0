/**
 * Messages in node:cluster workers without `discover` suggest the `createPeer` call that fixes the
 * problem.
 */

import { expect, test, vi } from 'vitest';
import { freePorts } from '../../support/free-ports.ts';
import { RealWorker } from '../discovery/real-workers.ts';

const call = "createPeer({ discover: '~/.my-app-locks' })";
const line = `${call} in each worker`;
const host = '127.0.0.1';

test('a worker without voters is rejected, as it would not exclude other workers', async () => {
  const error = await new RealWorker('cluster', {}).next('error');
  expect(error).toMatch(/node:cluster or PM2 worker.*could hold the same lock at the same time/);
  expect(error).toContain(`use ${call} in each process`);
});

test('a worker with LOCKMESH_VOTERS=alone runs standalone, without a warning', async () => {
  vi.stubEnv('LOCKMESH_VOTERS', 'alone');
  const worker = new RealWorker('cluster', {});
  vi.unstubAllEnvs();
  await worker.next('open');
  expect(await worker.ask('lock')).toBe('local');
  expect(worker.lines).toEqual([]);
});

test('a worker that is its own mesh on purpose does not warn', async () => {
  const worker = new RealWorker('cluster', { id: 'local', voters: { local: '' } });
  await worker.next('open');
  expect(await worker.ask('lock')).toBe('local');
  expect(worker.lines).toEqual([]);
});

test('the error for voters with the same URL suggests discover', async () => {
  const voters = { a: `ws://${host}:1`, b: `ws://${host}:1` };
  const error = await new RealWorker('cluster', { id: 'a', voters }).next('error');
  expect(error).toContain('voters.b must be different from voters.a');
  expect(error).toContain(line);
});

test('a worker whose port is in use suggests discover in its warning and its error', async () => {
  const [port = 0] = await freePorts(1);
  const setup = { id: 'a', voters: { a: `ws://${host}:${port}` }, listen: { host, port } };
  await new RealWorker('cluster', setup).next('open');
  const second = new RealWorker('cluster', setup);
  expect(await second.next('warn Waiting up to 40 s')).toContain(line);
  expect(await second.next('error Cannot listen')).toContain(line);
});

test('a worker that listens on the HTTP server of the application suggests discover', async () => {
  const [serverPort = 0] = await freePorts(1);
  const voters = { a: `ws://${host}:${serverPort}` };
  const worker = new RealWorker('cluster', { id: 'a', voters, serverPort, insecure: true });
  expect(await worker.next('warn If other workers share the port')).toContain(line);
});
