/** The dashboard behind nginx on the same machine, where every request comes from loopback. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../../support/free-ports.ts';
import { Site, secret, signIn } from '../../support/site.ts';
import { nginxConfig } from './nginx.ts';

export async function pageBehindNginx(): Promise<void> {
  const site = new Site();
  const peer = await site.start('a', { secret });
  const password = 'for the page';
  const plain = await site.serve(peer.page());
  const trusting = await site.serve(peer.page({ trustLoopback: true }));
  const guarded = await site.serve(peer.page({ password }));
  const page = (await site.start('b')).page();
  const application = await site.serve((request, response) => page(request, response));
  const [port] = await freePorts(1);
  const server = `server {
    listen 127.0.0.1:${port};
    proxy_http_version 1.1;
    location /old { proxy_pass ${trusting}/; proxy_http_version 1.0; }
    location /marked { proxy_pass ${trusting}/; proxy_set_header X-Forwarded-For $remote_addr; }
    location /plain { proxy_pass ${plain}/; }
    location /unmarked { proxy_pass ${guarded}/; }
    location /mounted { proxy_pass ${application}/; }
  }`;
  const folder = mkdtempSync(join(tmpdir(), 'lockmesh-nginx-'));
  const file = join(folder, 'nginx.conf');
  writeFileSync(file, nginxConfig(folder, [server]));
  const nginx = spawn('nginx', ['-p', folder, '-c', file], { stdio: 'inherit' });
  const exited = once(nginx, 'exit');
  const url = `http://127.0.0.1:${port}`;
  try {
    while (nginx.exitCode === null && !(await fetch(`${url}/old`).catch(() => null)))
      await sleep(50);
    const keys = { old: secret, marked: secret, plain: secret, unmarked: password };
    for (const [path, key] of Object.entries(keys)) {
      assert.equal((await fetch(`${url}/${path}?data`)).status, 401);
      const answer = await fetch(`${url}/${path}?data`, { headers: signIn(key) });
      assert.match(await answer.text(), /"from":"a"/);
    }
    assert.equal((await fetch(`${url}/mounted?data`)).status, 403);
  } finally {
    await site.close();
    nginx.kill();
    await exited;
    rmSync(folder, { recursive: true, force: true });
  }
}
