/** The built CLI reaches real peers through `--discover`. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { run, start } from '../../support/command.ts';
import { secret, startPeer, untilSettled } from '../../support/real-peers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test('each command finds the mesh in a discovery directory', async () => {
  const discover = temporaryFolder();
  const options = { discover, allowSteal: true, lease: 10_000 };
  const [holder, other] = [await startPeer(options), await startPeer(options)];
  await untilSettled([holder, other]);
  await holder.acquire('invoice');
  const status = await run(['status', '--discover', discover]);
  expect(status.stdout).toContain('Run at least three instances to get three voters');
  expect(status.stdout).toContain(`${discover} lists 2 addresses. The mesh was bootstrapped`);
  expect(status.stdout).toMatch(new RegExp(`${other.id} +member .* ${process.pid}\n`));
  expect(status.code).toBe(0);
  const env = { LOCKMESH_DISCOVER: discover };
  expect((await run(['locks'], env)).stdout).toMatch(new RegExp(`invoice +${holder.id}`));
  expect((await run(['doctor'], env)).stdout).toContain('No problems found. 2 of 2 peers');
  expect((await run(['steal', 'invoice', '--yes'], env)).stdout).toContain('Stole invoice');
});

test('commands report what a peer without a mesh is waiting for', async () => {
  const discover = temporaryFolder();
  await startPeer({ discover, discoveryDelay: 600_000, secret });
  const env = { LOCKMESH_DISCOVER: discover, LOCKMESH_SECRET: secret };
  for (const args of [['status'], ['locks'], ['locks', 'x'], ['doctor']]) {
    const { code, stdout } = await run(args, env);
    expect(stdout).toMatch(/not joined a mesh yet\.\s+Forming a mesh: (waiting|giving)/);
    expect(stdout).not.toMatch(/is free|0 of 0|--url|member/);
    expect(code).toBe(1);
  }
  expect(await run(['steal', 'x', '--yes'], env)).toMatchObject({ code: 1 });
  const refused = await run(['doctor'], { ...env, LOCKMESH_SECRET: 'another secret' });
  expect(refused).toMatchObject({ code: 3, stderr: expect.stringContaining('LOCKMESH_SECRET') });
});

test('commands exit with 3 if the discovery directory is empty', async () => {
  const discover = temporaryFolder();
  expect(await run(['status', '--discover', discover])).toMatchObject({
    code: 3,
    stderr: expect.stringContaining(`Cannot query ${discover}: discovery found no instances`),
  });
  const { code, stdout } = await run(['doctor', '--json', '--discover', discover]);
  expect(JSON.parse(stdout)).toMatchObject({ from: null, faults: [{ code: 'no-list' }] });
  expect(code).toBe(3);
});

test('watch continues through a rolling update and a new bootstrap', async () => {
  const options = { discover: temporaryFolder() };
  const old = await Promise.all([1, 2, 3].map(() => startPeer(options)));
  await untilSettled(old);
  const watch = start(['watch', '--discover', options.discover]);
  await watch.until('Locks are being granted');
  const next = [];
  for (const peer of old) {
    const started = await startPeer(options);
    next.push(started);
    await started.ready();
    await peer.close();
  }
  await next[0]?.acquire('after the update');
  await watch.until(/after the update +\S+ holds the lock/);
  expect(watch.stderr).toBe('');
  await Promise.all(next.map((peer) => peer.close()));
  await watch.until('The mesh is not responding');
  await startPeer(options);
  await watch.until('The mesh was bootstrapped at');
});

test('trace checks and renders two consecutive meshes', async () => {
  const [discover, out] = [temporaryFolder(), temporaryFolder()];
  const files: string[] = [];
  for (const count of [3, 1]) {
    const starting = Array.from({ length: count }, () => {
      const trace = join(out, `${files.length}.ndjson`);
      files.push(trace);
      return startPeer({ discover, trace });
    });
    const peers = await Promise.all(starting);
    // These calls are made while the cores have no voters yet.
    await Promise.all(peers.map(async (peer) => (await peer.acquire('x')).release()));
    await untilSettled(peers);
    for (const peer of peers) {
      await (await peer.acquire('x')).release();
      await peer.close();
    }
  }
  const html = join(out, 'trace.html');
  const { code, stdout } = await run(['trace', ...files, '--check', '--html', html]);
  expect({ code, stdout }).toMatchObject({ code: 0, stdout: expect.stringContaining('8 grants') });
  const page = readFileSync(html, 'utf8');
  expect(page.match(/bootstraps a mesh/g)).toHaveLength(2);
  expect(page).toMatch(/starts without a mesh.*joins a mesh/s);
});
