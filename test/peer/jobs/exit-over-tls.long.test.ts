/** A member exits in a batch of jobs, while its TLS link is slow (rule 15.1). */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { freePorts } from '../../support/free-ports.ts';
import { issueCertificate } from '../../support/issue-certificate.ts';

const ids = ['a', 'b', 'c'];
const jobOptions = { per: 'id', remember: 60_000 } as const;

/** The first job uses up its turn. The exit follows in the next one, as from a signal handler. */
const program = `
  import { writeSync } from 'node:fs';
  import { createPeer } from 'lockmesh';
  const { ids, jobOptions, options } = JSON.parse(process.argv[1]);
  const peer = await createPeer(options);
  await peer.ready();
  const job = peer.singleton('job', ({ name }) => {
    writeSync(1, name + ' ');
    setTimeout(() => process.exit(1));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60);
  }, jobOptions);
  for (const id of ids) job(id);
`;

/** Forwards connections to `target`, and delivers its responses only five times a second. */
async function startSlowProxy(port: number, target: number): Promise<void> {
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect({ host: '127.0.0.1', noDelay: true, port: target });
    const timer = setInterval(() => client.write(server.read() ?? ''), 200);
    client.on('close', () => clearInterval(timer)).pipe(server);
    for (const socket of [client, server]) socket.on('error', () => {});
  });
  await once(proxy.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
}

test('its recorded runs that have not started go to a different instance', async () => {
  const [port, proxyPort] = await freePorts(2);
  await startSlowProxy(proxyPort, port);
  const { cert, key } = issueCertificate({ from: 0, to: Date.now() + 3_600_000 }).tls;
  const options = {
    voters: { voter: `wss://127.0.0.1:${proxyPort}` },
    members: true,
    lease: 4_000,
    logger: false as const,
    tls: { cert, key, ca: cert },
  };
  const listen = { host: '127.0.0.1', port };
  await using voter = await createPeer({ ...options, id: 'voter', listen });
  await voter.ready();

  const setup = JSON.stringify({ ids, jobOptions, options: { ...options, id: 'member' } });
  const args = ['--input-type=module', '-e', program, setup];
  const member = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void member.kill());
  expect(await text(member.stdout)).toBe('job@a ');

  const job = voter.singleton('job', ({ name }) => name, jobOptions);
  expect(await Promise.all(ids.map((id) => job(id)))).toEqual([undefined, 'job@b', 'job@c']);
});
