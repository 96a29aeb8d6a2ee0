/** Work in Node's thread pool finishes within virtual time. */

import crypto from 'node:crypto';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import sqlite from 'node:sqlite';
import { buffer, text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import zlib from 'node:zlib';
import bcrypt from 'bcrypt';
import { expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const { privateKey } = crypto.generateKeyPairSync('ed25519');
const exchangeKeys = crypto.generateKeyPairSync('x25519');
const data = Buffer.from('data');
const wasm = Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0);
const wasmResponse = () => new Response(wasm, { headers: { 'content-type': 'application/wasm' } });

async function readHandle() {
  const file = await fs.promises.open('LICENSE');
  return file.readFile('utf8').finally(() => file.close());
}

async function useTemporaryFile() {
  const { handle, path } = await fs.promises.mkstemp(join(tmpdir(), 'lockmesh-'));
  await handle.writeFile('text').finally(() => handle.close());
  return fs.promises.readFile(path, 'utf8').finally(() => fs.promises.rm(path));
}

async function backUp() {
  await using folder = await fs.promises.mkdtempDisposable(join(tmpdir(), 'lockmesh-'));
  using database = new sqlite.DatabaseSync(':memory:');
  return await sqlite.backup(database, join(folder.path, 'backup.db'));
}

async function unzip() {
  const archive = zlib.createZipArchive([await zlib.ZipEntry.create('file', data)]);
  return (await buffer(archive)).length;
}

test.each([
  ['a callback', () => promisify(fs.readFile)('LICENSE', 'utf8')],
  ['an error', () => fs.promises.readFile('missing').catch(({ code }) => code)],
  ['a file stream', () => text(fs.createReadStream('LICENSE'))],
  ['a file handle', readHandle],
  ['a temporary file', useTemporaryFile],
  ['a SQLite backup', backUp],
  ['the stream of a blob', () => text(new Blob(['a', 'b', 'c']).stream())],
  ['a ZIP archive', unzip],
  ['a key exchange', () => promisify(crypto.diffieHellman)(exchangeKeys)],
  ['scrypt', () => promisify(crypto.scrypt)('a', 'b', 8)],
  ['Web Crypto', () => crypto.subtle.digest('SHA-256', data)],
  ['a signature', () => promisify(crypto.sign)(null, data, privateKey)],
  ['a synchronous signature', () => crypto.sign(null, data, privateKey)],
  ['gzip', () => promisify(zlib.gzip)(data)],
  ['a synchronous zlib object', () => new zlib.Gzip()._processChunk(data, zlib.constants.Z_FINISH)],
  ['WebAssembly bytes', async () => Object.keys(await WebAssembly.instantiate(wasm)).sort()],
  [
    'a WebAssembly module',
    () => WebAssembly.compile(wasm).then(WebAssembly.instantiate).then(String),
  ],
  ['a WebAssembly response', () => WebAssembly.compileStreaming(wasmResponse()).then(String)],
  ['invalid WebAssembly', () => WebAssembly.compile(data).catch(({ name }) => name)],
  ['a native addon', async () => bcrypt.compare('a', await bcrypt.hash('a', 8))],
])('%s gives the real result within a virtual millisecond', async (_what, work) => {
  const expected = await work();
  await runSim({ twice: true }, async (sim) => {
    const results = [];
    for (const node of sim.nodes) void node.run(async () => results.push(await work()));
    await sim.sleep(1);
    expect(results).toEqual([expected, expected, expected]);
  });
});

test('a pause delays a result, and a crash drops it', () =>
  runSim({}, async (sim) => {
    const finished = [];
    await Promise.all(
      sim.nodes.map((node) => node.run(({ id }) => fs.stat('LICENSE', () => finished.push(id)))),
    );
    sim.node('a').pause(100);
    sim.node('b').crash();
    await sim.sleep(200);
    expect(finished).toEqual(['c', 'a']);
  }));

test('a loop that only reads blobs does not stop virtual time forever', () =>
  runSim({ seeds: 1, nodes: 1 }, async () => {
    const signal = AbortSignal.timeout(50);
    for (let count = 0; count < 20_000 && !signal.aborted; count++)
      await text(new Blob(['a']).stream());
    expect(signal.aborted).toBe(true);
  }));
