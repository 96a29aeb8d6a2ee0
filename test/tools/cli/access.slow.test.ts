/** How a CLI command finds its mesh. Bad input causes a one-line error and the right exit code. */

import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createPeer } from '../../../src/peer/index.ts';
import { type Result, Running, run } from '../../support/command.ts';
import { secret, startMesh } from '../../support/real-peers.ts';

function expectFailure(result: Result, code: number, text: string): void {
  expect(result).toEqual({ code, stdout: '', stderr: expect.stringContaining(text) });
  expect(result.stderr).toMatch(/^[ -~…]+\n$/);
  expect(result.stderr).not.toContain('hunter2');
}

test.each([
  ['lock', 'Did you mean locks?'],
  ['\x1b[2J\n\u202e', '\\x1b[2J\\x0a\\u202e'],
  ['status --jsno', 'Did you mean --json?'],
  ['status --password=hunter2', "Unknown option '--password'"],
  ['status extra', 'Too many arguments'],
  ['status ws://me:hunter2@127.0.0.1:1', 'Expected 0 arguments but got 1. See'],
  ['locks a --secret new old\nhunter2', 'Expected 1 argument but got 2. See'],
  ['steal', "argument 'name'"],
  ['status', 'set LOCKMESH_URL'],
  ['doctor', 'specified. Set LOCKMESH_DISCOVER'],
  ['status --url nonsense', 'ws://'],
  ['status --url ftp://me:hunter2@', 'ws://'],
  ['status --url ws://127.0.0.1:1,', 'Check --url: the list ends with a comma'],
  ['status --url ws://127.0.0.1:1/;ws://127.0.0.1:2/', 'comma-separated list of URLs'],
  ['status --url ws://127.0.0.1:1 --secret undefined', 'placeholder'],
  ['status --secret-file /dev/zero', 'Check --secret-file: the file is larger than the limit'],
  ['status --tls-key-file /dev/zero', 'limit of 4,194,304 bytes'],
  ['status --timeout 0', 'from 1 to 600000 ms'],
  ['status --timeout 11m', 'from 1 to 600000 ms'],
  ['status --timeout 5.000', 'Expected a duration'],
  ['demo --port 70000', 'integer'],
])('the invalid call %j exits with 2', async (args, text) => {
  expectFailure(await run(args.split(' ')), 2, text);
});

test('an invalid name, secret or file exits with 2', async () => {
  const { env } = await startMesh();
  expectFailure(await run(['locks', ''], env), 2, 'name');
  expectFailure(await run(['steal', 'x'.repeat(9_000), '--yes'], env), 2, 'name');
  expectFailure(await run(['status'], { ...env, LOCKMESH_SECRET: '' }), 2, 'LOCKMESH_SECRET');
  expectFailure(await run(['status', '--secret-file', 'hunter2'], env), 2, '--secret-file');
});

test('help goes to stdout only if it was asked for', async () => {
  const help = expect.stringContaining('Usage: lockmesh');
  expect(await run(['--help'])).toEqual({ code: 0, stdout: help, stderr: '' });
  expect(await run([])).toEqual({ code: 2, stdout: '', stderr: help });
});

test.each(['demo', 'status', 'locks', 'jobs', 'watch', 'doctor', 'steal', 'run', 'trace'])(
  'the help of %s lists its exit codes, and fits in 80 columns',
  async (name) => {
    const { code, stdout } = await run([name, '--help']);
    expect([code, stdout]).toEqual([0, expect.stringContaining('\nExit codes:')]);
    expect(stdout.split('\n').filter((line) => line.length > 80)).toEqual([]);
  },
);

test.each(['status', 'locks', 'watch', 'doctor', 'steal x --yes'])(
  '%s exits with 3 if the secret is wrong or missing, or the peer is down',
  async (line) => {
    const { a, env } = await startMesh();
    const args = line.split(' ');
    const wrong = { ...env, LOCKMESH_SECRET: 'hunter2'.repeat(6) };
    expectFailure(await run(args, wrong), 3, 'LOCKMESH_SECRET');
    expectFailure(await run(args, { LOCKMESH_URL: env.LOCKMESH_URL }), 3, 'LOCKMESH_SECRET');
    const { stdout } = await run([...args, '--json'], wrong);
    expect(JSON.parse(stdout).error.code).toBe('refused');
    await a.close();
    expectFailure(await run(args, env), 3, 'ECONNREFUSED');
  },
);

test.each(['answers', 'is silent'])('exits with 3 for a web server that %s', async (kind) => {
  const server = createServer((_, response) => kind === 'answers' && response.end('\x1b[2J'));
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const args = ['status', '--url', `ws://me:hunter2@${address}`, '--timeout', '500'];
  expectFailure(await run(args), 3, address);
});

test('flags override environment variables, and a stopped voter is skipped', async () => {
  const { b, urls } = await startMesh();
  await b.close();
  const folder = mkdtempSync(join(tmpdir(), 'lockmesh-cli-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'secret');
  writeFileSync(file, `${secret}\n`);
  const args = ['status', '--json', '--url', `${urls.b},${urls.c}`];
  const results = [
    await run([...args, '--secret-file', file], { LOCKMESH_URL: urls.a, LOCKMESH_SECRET: 'x' }),
    await run([...args, '--secret', secret], { LOCKMESH_SECRET_FILE: 'missing' }),
    await run(['status', '--json'], { LOCKMESH_VOTERS: `c=${urls.c}`, LOCKMESH_SECRET_FILE: file }),
  ];
  expect(results.map(({ stdout }) => JSON.parse(stdout).from)).toEqual(['c', 'c', 'c']);
});

test('certificates can come from flags or environment variables', async () => {
  const [cert, key] = ['test/support/certificates/cert.pem', 'test/support/certificates/key.pem'];
  const tls = { ca: readFileSync(cert), cert: readFileSync(cert), key: readFileSync(key) };
  const { env } = await startMesh({ tls });
  expectFailure(await run(['status'], env), 3, 'certificate');
  const args = ['status', '--tls-cert-file', cert, '--tls-key-file', key];
  expect((await run(args, { ...env, LOCKMESH_TLS_CA_FILE: cert })).code).toBe(0);
});

test('a mesh without mTLS needs only its CA certificate', async () => {
  const [cert, key] = ['test/support/certificates/cert.pem', 'test/support/certificates/key.pem'];
  const tls = { cert: readFileSync(cert), key: readFileSync(key) };
  const peer = await createPeer({
    listen: { host: '127.0.0.1', port: 0 },
    tls,
    secret,
    logger: false,
  });
  onTestFinished(() => peer.close());
  await peer.ready();
  const env = { LOCKMESH_URL: peer.url ?? '', LOCKMESH_SECRET: secret };
  expectFailure(await run(['status', '--tls-ca-file', cert], env), 2, 'NODE_EXTRA_CA_CERTS');
  const { stdout } = await run(['status'], { ...env, NODE_EXTRA_CA_CERTS: cert });
  expect(stdout).toMatch(/^Locks are being granted by a single voter/);
});

test('a URL scheme may be uppercase', async () => {
  const { env, urls } = await startMesh();
  expect((await run(['status', '--url', urls.a.toUpperCase()], env)).code).toBe(0);
});

test('in a StatefulSet pod, a command queries the voter in that pod', async () => {
  const listen = { host: '127.0.0.1', port: 0 };
  const peer = await createPeer({ id: 'pay-0', listen, secret, logger: false });
  onTestFinished(() => peer.close());
  const { stdout } = await run(['status', '--json'], {
    HOSTNAME: 'pay-0',
    LOCKMESH_SECRET: secret,
    LOCKMESH_STATEFULSET_NAME: 'pay',
    LOCKMESH_STATEFULSET_PORT: new URL(peer.url ?? '').port,
    LOCKMESH_STATEFULSET_SERVICE: 'localhost',
    LOCKMESH_STATEFULSET_SIZE: '1',
  });
  expect(JSON.parse(stdout).from).toBe('pay-0');
});

test('a secret may come from a pipe, and is validated like a file', async () => {
  const { env } = await startMesh();
  const status = (writer: string) => {
    const line = `${writer} | "$NODE" dist/package/cli.cjs status --secret-file /dev/stdin`;
    return new Running('sh', ['-c', line], { ...env, NODE: process.execPath }).ended;
  };
  expect((await status('(sleep 1; echo "$LOCKMESH_SECRET")')).code).toBe(0);
  expectFailure(await status('true'), 2, 'the file is empty');
  expectFailure(await status('yes 2>/dev/null'), 2, 'limit of 65,536 bytes');
  expectFailure(
    await status('(echo "$LOCKMESH_SECRET"; echo Keep it private.)'),
    2,
    'line 2 looks like a comment, but would be used as a secret',
  );
  expectFailure(await status('"$NODE" dist/package/cli.cjs keygen 2>&1'), 3, 'a different secret');
});

test('--secret is not split at commas', async () => {
  const { env } = await startMesh({ secret: 'one secret, with a comma' });
  expect((await run(['status', '--secret', 'one secret, with a comma'], env)).code).toBe(0);
});
