/** The dashboard behind nginx on the same machine, where every request comes from loopback. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { test } from 'vitest';
import { inChromium, password, see } from '../../support/chromium.ts';
import { freePorts } from '../../support/free-ports.ts';
import { issueCertificate } from '../../support/issue-certificate.ts';
import { Site, secret, signIn } from '../../support/site.ts';
import { nginxConfig } from './nginx.ts';

test('the dashboard asks for its password behind a proxy on loopback', async () => {
  const site = new Site();
  const page = (await site.start('without-secret')).page();
  const [peer] = await site.startVoters();
  const plain = await site.serve(peer.page());
  const trusting = await site.serve(peer.page({ trustLoopback: true }));
  const guarded = await site.serve(peer.page({ password }));
  const application = await site.serve((request, response) => page(request, response));
  const locations = `
    location /old { proxy_pass ${trusting}/; proxy_http_version 1.0; }
    location /marked { proxy_pass ${trusting}/; proxy_set_header X-Forwarded-For $remote_addr; }
    location /plain { proxy_pass ${plain}/; }
    location /unmarked { proxy_pass ${guarded}/; }
    location /mounted { proxy_pass ${application}/; }`;
  await withProxy('http', locations, async (url) => {
    const keys = { old: secret, marked: secret, plain: secret, unmarked: password };
    for (const [path, key] of Object.entries(keys)) {
      assert.equal((await fetch(`${url}/${path}?data`)).status, 401);
      const answer = await fetch(`${url}/${path}?data`, { headers: signIn(key) });
      assert.match(await answer.text(), /"from":"orders-1"/);
    }
    assert.equal((await fetch(`${url}/mounted?data`)).status, 403);
  }).finally(() => site.close());
});

test('a browser signs in to the dashboard behind an HTTPS proxy', async () => {
  // The proxy's certificate is self-signed, and the browser starts with a wrong password.
  const httpCredentials = { username: 'me', password: 'a typo' };
  await inChromium(signInOverHttps, { httpCredentials, ignoreHTTPSErrors: true });
});

async function signInOverHttps(page: Page, site: Site): Promise<void> {
  const [a, b] = await site.startVoters();
  const longName = 'é'.repeat(512);
  for (const name of ['import', longName]) await b.acquire(name);
  const location = `location /admin/locks {
    proxy_pass ${await site.serve(a.page({ password }))}/;
    proxy_set_header X-Forwarded-Proto $scheme;
  }`;
  await withProxy('https', location, async (url) => {
    const context = page.context();
    assert.equal((await page.goto(`${url}/admin/locks`))?.status(), 401);
    await page.getByText('Sign in with any username and the dashboard password.').waitFor();
    assert.deepEqual(await context.cookies(), []);

    await context.setHTTPCredentials({ username: 'me', password });
    await page.reload();
    await see(page, 'Selected lock', 'npx lockmesh steal import');
    await page.getByText('How to free this lock').click();
    await page.getByRole('button', { name: 'Copy' }).click();
    await page.getByRole('button', { name: 'Copied' }).waitFor();

    // The longest name, as both the search and the selection, fits nginx's limit for a URL.
    await page.getByRole('searchbox').fill(longName);
    await see(page, 'Locks', '1 lock');
    const selecting = page.waitForResponse(/lock=%C3/);
    await page.getByRole('button', { name: longName }).click();
    assert.equal((await selecting).status(), 200);

    const cookies = (await context.cookies()).map(({ path, secure }) => ({ path, secure }));
    assert.deepEqual(cookies, [{ path: '/admin', secure: true }]);
  });
}

async function withProxy(
  scheme: 'http' | 'https',
  locations: string,
  check: (url: string) => Promise<void>,
): Promise<void> {
  const [port = 0] = await freePorts(1);
  const folder = mkdtempSync(join(tmpdir(), 'lockmesh-nginx-'));
  const { tls } = issueCertificate({ from: Date.now() - 60_000, to: Date.now() + 3_600_000 });
  const pem = join(folder, 'proxy.pem');
  writeFileSync(pem, tls.cert + tls.key);
  const server = `server {
    listen 127.0.0.1:${port} ${scheme === 'https' ? 'ssl http2' : ''};
    ssl_certificate ${pem};
    ssl_certificate_key ${pem};
    proxy_http_version 1.1;
    ${locations}
  }`;
  const file = join(folder, 'nginx.conf');
  writeFileSync(file, nginxConfig(folder, [server]));
  const nginx = spawn('nginx', ['-p', folder, '-c', file], { stdio: 'inherit' });
  const exited = once(nginx, 'exit');
  try {
    while (nginx.exitCode === null && !(await isListening(port))) await sleep(50);
    await check(`${scheme}://127.0.0.1:${port}`);
  } finally {
    nginx.kill();
    await exited;
    rmSync(folder, { recursive: true, force: true });
  }
}

function isListening(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
