/** The only voter crashes in the first line of a job, on real sockets (rule 14.7). */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { createPeer } from '../../../src/peer/create-peer.ts';
import { freePorts } from '../../support/free-ports.ts';
import { byId } from './job-world.ts';

const pem = (name: string) =>
  readFileSync(new URL(`../../support/certificates/${name}.pem`, import.meta.url), 'utf8');

/** Both records are written in one turn, and TLS sends only the first one immediately. */
const program = `
  import { createPeer } from 'lockmesh';
  const options = JSON.parse(process.argv[1]);
  const discover = () => ['127.0.0.1:' + options.listen.port];
  const peer = await createPeer({ ...options, discover });
  await peer.ready();
  console.log('ready');
  process.stdin.once('data', (due) => {
    const byId = { per: 'id', remember: 10_000 };
    peer.singleton('first', () => {}, byId)(Number(due));
    peer.singleton('last', () => process.kill(process.pid, 9), byId)(Number(due));
  });
`;

test.each(['ws', 'wss'])('over %s, the survivor repeats neither of two jobs', async (scheme) => {
  const ports = [...(await freePorts(2))];
  const optionsOf = (index: number) => ({
    listen: { host: '127.0.0.1', port: ports[index] ?? 0 },
    discoveryDelay: 500,
    lease: 3_000,
    logger: false as const,
    secret: 'a secret that is long enough',
    ...(scheme === 'wss' && { tls: { ca: pem('cert'), cert: pem('cert'), key: pem('key') } }),
  });
  const args = ['--input-type=module', '-e', program, JSON.stringify(optionsOf(0))];
  const voter = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  onTestFinished(() => void voter.kill());
  await once(voter.stdout, 'data');
  const discover = () => ports.map((port) => `127.0.0.1:${port}`);
  await using peer = await createPeer({ ...optionsOf(1), discover });
  const votes = () => peer.status().voters.some(({ self }) => self);
  const due = Date.now();
  const runs: string[] = [];
  const run = (name: string) => peer.singleton(name, () => runs.push(name), byId)(due);
  await peer.ready();
  await run('before');
  expect(votes()).toBe(false);

  voter.stdin.write(String(due));
  expect(await once(voter, 'exit')).toEqual([null, 'SIGKILL']);
  ports.shift();
  await expect.poll(votes, { timeout: 30_000 }).toBe(true);
  for (const name of ['first', 'last', 'after']) await run(name);
  expect(runs).toEqual(['before', 'after']);
});
