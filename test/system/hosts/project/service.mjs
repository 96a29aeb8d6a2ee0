/**
 * The application of all hosts. It runs twice, and both instances write what they do to one file.
 * ../instances.ts judges these notes.
 */

import { appendFileSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { createPeer } from 'lockmesh';

/** Far longer than the check waits, so only a takeover can pass. */
const lease = 600_000;
const ports = { a: 7401, b: 7402 };
const folder = process.env.RUN_FOLDER;
let id;

export async function serve() {
  appendFileSync(`${folder}/pids`, `${process.pid}\n`);
  id = readFileSync(`${folder}/pids`, 'utf8').startsWith(`${process.pid}\n`) ? 'a' : 'b';
  // The death of `a` takes the only voter from one mesh, and a member from the other.
  const peers = {
    'folder-a': await attempt(() => useFolder('a')),
    'folder-b': await attempt(() => useFolder('b')),
  };
  await attempt(useTcp);
  await attempt(() => (id === 'a' ? dieWithLocks(peers) : takeOver(peers)));
  note('ends');
}

async function useFolder(founder) {
  const name = `folder-${founder}`;
  if (id !== founder) await noted(`${founder} is ready in ${name}`);
  const peer = await createPeer({ discover: `${folder}/${name}`, lease });
  await attempt(async () => note(`imports ${(await import('plugin')).name}`));
  await peer.ready();
  note(`is ready in ${name}`);
  await work(peer, name);
  return peer;
}

/** Two fixed voters also give the warning `two-voters`. */
async function useTcp() {
  const peer = await createPeer({
    id,
    lease,
    listen: { host: '127.0.0.1', port: ports[id] },
    secret: 'only-for-a-test',
    stateFile: `${folder}/${id}.state`,
    voters: { a: `ws://127.0.0.1:${ports.a}`, b: `ws://127.0.0.1:${ports.b}` },
  });
  await peer.ready();
  await work(peer, 'tcp');
  await peer.close();
}

/** The calls that each instance makes in each mesh. */
async function work(peer, name) {
  for (const turn of [1, 2]) {
    await meet(`wants turn ${turn} of ${name}`);
    await takeTurn(peer, name);
  }
  const result = await peer.runOnce('prices', () => id.repeat(8_000), { keep: lease });
  note(`shares ${name} ${result.length} of ${[...new Set(result)]}`);
  const run = ({ due }) => note(`runs ${name} ${due.toISOString().slice(5)} of the job`);
  const job = peer.schedule('yearly', '0 0 1 1 *', run, { catchUp: Infinity });
  await noted(`runs ${name} 01-01T00:00:00.000Z of the job`);
  await job.stop();
  await meet(`is through with ${name}`);
}

async function takeTurn(peer, name) {
  await peer.locks.request(name, async ({ token }) => {
    note(`takes ${name} ${token}`);
    await sleep(50);
    note(`leaves ${name}`);
  });
}

async function dieWithLocks(peers) {
  for (const [name, peer] of Object.entries(peers)) {
    note(`takes ${name} ${(await peer.acquire(name)).token}`);
  }
  note('stays');
  await noted('b waits');
  await sleep(100);
  for (const name of Object.keys(peers)) note(`leaves ${name} by SIGKILL`);
  process.kill(process.pid, 'SIGKILL');
}

async function takeOver(peers) {
  await noted('a stays');
  const takeovers = Object.entries(peers).map(async ([name, peer]) => {
    const since = Date.now();
    await takeTurn(peer, name);
    note(`has waited for ${name} ${Date.now() - since}`);
    await peer.close();
  });
  note('waits');
  await Promise.all(takeovers);
}

/** The next steps still run after an error, so that one fault does not hide the others. */
async function attempt(step) {
  try {
    return await step();
  } catch (error) {
    note(`fails: ${error.stack}`);
  }
}

function note(text) {
  appendFileSync(`${folder}/notes`, `${id} ${text}\n`);
}

async function noted(line) {
  while (!readFileSync(`${folder}/notes`, 'utf8').includes(`${line}\n`)) await sleep(10);
}

function meet(text) {
  note(text);
  return noted(`${id === 'a' ? 'b' : 'a'} ${text}`);
}
