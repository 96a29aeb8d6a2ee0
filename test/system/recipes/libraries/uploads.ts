/** The locker for `@tus/server` lets a client resume a stalled upload on another instance. */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { type IncomingMessage, request } from 'node:http';
import { until } from '../../../support/until.ts';
import { libraryExample, type Recipes } from '../recipes.ts';
import type { Files, Service } from './service.ts';

const server = `
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { FileStore } from '@tus/file-store';
import { Server } from '@tus/server';
import { meshLocker } from './locker.js';
export async function listen() {
  const datastore = new FileStore({ directory: 'uploads' });
  const tus = new Server({ path: '/files', datastore, locker: meshLocker(peer) });
  const server = tus.listen({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  return 'http://127.0.0.1:' + (server.address() as AddressInfo).port + '/files';
}`;

export function uploadFiles(): Files {
  return { 'locker.ts': libraryExample('tus.ts'), 'tus.ts': server };
}

const content = randomBytes(100_000).toString('hex');
const half = content.length / 2;
const tus = { 'tus-resumable': '1.0.0' };
const patch = { ...tus, 'content-type': 'application/offset+octet-stream' };

export async function resumeUploads(recipes: Recipes, [a, b, c]: Service): Promise<void> {
  const atB = await b.call<string>('tus/listen');
  const contended = await stall(recipes, await a.call('tus/listen'));
  await resume(`${atB}/${contended.id}`);
  await contended.hasEnded();
  assert.ok(recipes.read(`uploads/${contended.id}`) === content, 'The upload differs');

  // No other request exists, so only `lock.signal` can end this request.
  const lost = await stall(recipes, await c.call('tus/listen'));
  await c.call('peer/close');
  await lost.hasEnded();
  await resume(`${atB}/${lost.id}`);
  assert.ok(recipes.read(`uploads/${lost.id}`) === content, 'The upload differs');
}

/** Begins an upload, sends its first half, and leaves the request open. */
async function stall(recipes: Recipes, url: string) {
  const length = `${content.length}`;
  const created = await fetch(url, {
    method: 'POST',
    headers: { ...tus, 'upload-length': length },
  });
  const id = created.headers.get('location')?.split('/').at(-1) ?? assert.fail('No upload');
  const headers = { ...patch, 'content-length': length, 'upload-offset': '0' };
  const stalled = request(`${url}/${id}`, { method: 'PATCH', headers });
  let answer: IncomingMessage | undefined;
  stalled.on('response', (response) => (answer = response.resume()));
  stalled.on('error', () => {}); // tus closes the connection
  stalled.write(content.slice(0, half));
  await until('half has arrived', () => recipes.read(`uploads/${id}`).length === half);
  assert.equal(answer, undefined);
  const hasEnded = async (): Promise<void> => {
    await until('tus aborts the stalled request', () => answer !== undefined);
    assert.equal(answer?.headers['upload-offset'], `${half}`);
  };
  return { id, hasEnded };
}

/** Asks for the offset, and sends the rest. */
async function resume(url: string): Promise<void> {
  const head = await fetch(url, { method: 'HEAD', headers: tus });
  assert.equal(head.headers.get('upload-offset'), `${half}`);
  const headers = { ...patch, 'upload-offset': `${half}` };
  const rest = await fetch(url, { method: 'PATCH', headers, body: content.slice(half) });
  assert.equal(rest.status, 204);
}
