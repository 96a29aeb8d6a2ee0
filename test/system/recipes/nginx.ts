/** Three peers that reach each other through nginx. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createPeer } from '../../../src/peer/index.ts';
import { freePorts } from '../../support/free-ports.ts';
import { projectRoot } from '../../support/project-root.ts';

const ids = ['a', 'b', 'c'];
/** nginx closes connections that are idle for longer: by default after 60 s. */
const idleSeconds = 4;
/** A sixth of it is longer than that. */
const lease = 60_000;

export async function behindNginx(): Promise<void> {
  const ports = await freePorts(2 * ids.length);
  const folder = mkdtempSync(join(tmpdir(), 'lockmesh-nginx-'));
  writeFileSync(join(folder, 'nginx.conf'), configOf(folder, ports));
  const nginx = spawn('nginx', ['-p', folder, '-c', join(folder, 'nginx.conf')], {
    stdio: 'inherit',
  });
  await once(nginx, 'spawn');
  const voters = Object.fromEntries(ids.map((id, at) => [id, `ws://127.0.0.1:${ports[at]}/locks`]));
  const peers = await Promise.all(
    ids.map((id, at) => {
      const listen = { host: '127.0.0.1', port: ports[at + ids.length] ?? 0 };
      return createPeer({ id, voters, lease, listen, secret: 'behind a proxy' });
    }),
  );
  try {
    await Promise.all(peers.map((peer) => peer.ready()));
    const lost: string[] = [];
    for (const peer of peers) {
      peer.on('voter', (id, state) => {
        if (state === 'unreachable') lost.push(`${peer.id} to ${id}`);
      });
    }
    await sleep(3_000 * idleSeconds);
    assert.deepEqual(lost, []);
    const lock = await peers[0]?.acquire('x', { timeout: 1_000 });
    assert.equal(lock?.held, true);
  } finally {
    await Promise.all(peers.map((peer) => peer.close()));
    nginx.kill();
    await once(nginx, 'exit');
    rmSync(folder, { recursive: true, force: true });
  }
}

function configOf(folder: string, ports: readonly number[]): string {
  const location = readFileSync(join(projectRoot(), 'examples/deploy/nginx.conf'), 'utf8');
  const servers = ids.map((_, at) => {
    return `server {
      listen 127.0.0.1:${ports[at]};
      proxy_read_timeout ${idleSeconds}s;
      proxy_send_timeout ${idleSeconds}s;
      ${location.replace(':7400', `:${ports[at + ids.length]}`)}
    }`;
  });
  return nginxConfig(folder, servers);
}

export function nginxConfig(folder: string, servers: readonly string[]): string {
  return `daemon off;
  pid ${folder}/nginx.pid;
  error_log stderr error;
  events {}
  http {
    access_log off;
    client_body_temp_path ${folder}/body;
    proxy_temp_path ${folder}/proxy;
    fastcgi_temp_path ${folder}/fastcgi;
    uwsgi_temp_path ${folder}/uwsgi;
    scgi_temp_path ${folder}/scgi;
    ${servers.join('\n')}
  }`;
}
