/**
 * A second process sends a message and is killed while this process is busy. This process then
 * writes before it reads. It prints how many bytes it still receives, and must exit without being
 * killed.
 *
 * Arguments: `file`, `port` or `server`; `ws` or `wss`; whether this process `dials` or `accepts`.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from '../../../src/peer/runtime/transport.ts';
import {
  type SocketFiles,
  WebSocketTransport,
} from '../../../src/peer/sockets/websocket-transport.ts';
import { projectRoot } from '../../support/project-root.ts';

const [, program = '', place = '', scheme = '', role, given] = process.argv;
const folder = given ?? mkdtempSync(join(tmpdir(), 'lockmesh-'));
const pem = (name: string) => readFileSync(join(projectRoot(), 'test/support/certificates', name));
const tls = { ca: pem('cert.pem'), cert: pem('cert.pem'), key: pem('key.pem') };
const path = process.platform === 'win32' ? `\\\\.\\pipe\\${basename(folder)}` : join(folder, 's');
const files: SocketFiles = { listen: (open) => open(path), connect: () => connect(path) };
const options = { ...(scheme === 'wss' && { tls }), ...(place === 'file' && { files }) };
let count = 0;
let closeListener = (): void => {};

function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

function dispatch(name: string, text = ''): void {
  writeFileSync(join(folder, `${name}.txt`), text);
  writeFileSync(join(folder, name), '');
}

function blockUntil(name: string): string {
  for (let left = 3_000; left > 0 && !existsSync(join(folder, name)); left--) block(10);
  return readFileSync(join(folder, `${name}.txt`), 'utf8');
}

async function survive(connection: Connection): Promise<void> {
  await sleep(1);
  blockUntil('deaf');
  // The other end leaves this unread, so its kernel resets the connection and the next write fails.
  connection.send(Uint8Array.of(1));
  await sleep(20);
  // In this phase, TLS reports a failed write before the next read.
  await stat(folder);
  dispatch('busy');
  blockUntil('sent');
  block(300);
  connection.send(Uint8Array.of(2));
}

async function sendAndDie(connection: Connection): Promise<void> {
  await sleep(20);
  dispatch('deaf');
  blockUntil('busy');
  connection.send(new Uint8Array(30_000));
  dispatch('sent');
  process.kill(process.pid, 'SIGKILL');
}

function attach(connection: Connection): void {
  const onOpen = (): void => void (given ? sendAndDie : survive)(connection);
  connection.attach({
    onOpen,
    onMessage(bytes) {
      count += bytes.length;
      connection.send(Uint8Array.of(3));
    },
    onClose: () => closeListener(),
  });
  if (role === 'accepts') onOpen();
}

async function listen(): Promise<void> {
  const server = scheme === 'wss' ? createTlsServer(tls) : createServer();
  if (place === 'server') await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = place === 'server' ? { server, path: '/mesh' } : { host: '127.0.0.1', port: 0 };
  const listener = await new WebSocketTransport({ ...options, listen: address }).listen(attach);
  closeListener = () => void listener.close().then(() => server.close());
  dispatch('url', place === 'file' ? 'ws://file' : listener.url);
}

if (given === undefined) {
  const other = role === 'dials' ? 'accepts' : 'dials';
  spawn(process.execPath, [program, place, scheme, other, folder], { stdio: 'inherit' });
  process.on('exit', () => {
    rmSync(folder, { recursive: true });
    console.log(`${count} bytes`);
  });
}
if (role === 'accepts') await listen();
else attach(new WebSocketTransport(options).dial(blockUntil('url')));
