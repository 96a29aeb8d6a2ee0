/** A process that exits right after `await lock.release()`, on real sockets. */

import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { createPeer } from '../../src/peer/create-peer.ts';
import { freePorts } from '../harness/free-ports.ts';

const pem = (name: string) =>
  readFileSync(new URL(`certificates/${name}.pem`, import.meta.url), 'utf8');

/** The burst runs just before the end of a turn. So the release is the second write. */
const programOf = (leave: string) => `
  import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises';
  import { createPeer } from 'lockmesh';
  const peer = await createPeer(JSON.parse(process.argv[1]));
  const lock = await peer.acquire('x');
  const ask = (name) => void peer.acquire(name).catch(() => {});
  await sleep(100);
  const beforeEnd = turn();
  ask('opens the turn');
  const afterEnd = turn();
  await beforeEnd;
  for (let at = 0; at < 40; at++) ask('other:' + at);
  ${leave};
  process.exit();
`;

test.each([
  ['ws', 'await lock.release()'],
  ['wss', 'await lock.release()'],
  ['wss', 'peer.close(); await lock.release()'],
  ['wss', 'lock.release(); await afterEnd; await lock.release()'],
])('over %s, voters get the release after a burst and: %s', async (scheme, leave) => {
  const ports = await freePorts(3);
  const optionsOf = (index: number) => ({
    id: `v${index}`,
    voters: Object.fromEntries(
      ports.map((port, at) => [`v${at}`, `${scheme}://127.0.0.1:${port}`]),
    ),
    listen: { host: '127.0.0.1', port: ports[index] ?? 0 },
    lease: 60_000,
    logger: false as const,
    ...(scheme === 'wss' && { tls: { ca: pem('cert'), cert: pem('cert'), key: pem('key') } }),
  });
  await using one = await createPeer(optionsOf(0));
  await using _other = await createPeer(optionsOf(1));
  const args = ['--input-type=module', '-e', programOf(leave), JSON.stringify(optionsOf(2))];
  await promisify(execFile)(process.execPath, args);
  expect((await one.acquire('x', { timeout: 3_000 })).held).toBe(true);
});
