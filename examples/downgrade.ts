/**
 * One peer builds an index under an exclusive lock, then downgrades to a shared lock so that all
 * peers can read the index. No other peer can rebuild it in between.
 *
 * All three peers run in one process. The optional argument is the first of three consecutive free
 * ports.
 */

import { createPeer, type Peer } from 'lockmesh';

const firstPort = Number(process.argv[2] ?? 7441);
const ids = ['a', 'b', 'c'];
const voters = Object.fromEntries(ids.map((id, at) => [id, `ws://127.0.0.1:${firstPort + at}`]));
const peers = await Promise.all(ids.map((id, at) => start(id, firstPort + at)));
await Promise.all(peers.map((peer) => peer.ready()));
const [a, b, c] = peers;

let index = 'none';
const lock = await a?.acquire('index');
const reading = [b, c].map(async (peer) => {
  const reader = await peer?.acquire({ name: 'index', mode: 'shared' });
  console.log(`a reader finds index ${index}`);
  return reader;
});
await new Promise((resolve) => setTimeout(resolve, 50));
index = '1';
await lock?.downgrade();
const readers = await Promise.all(reading);
console.log(`${lock?.mode}, and held: ${lock?.held}`);
console.log(`readers have greater tokens: ${readers.every((reader) => after(reader?.token))}`);
console.log(`no peer can rebuild meanwhile: ${(await b?.tryAcquire('index')) === null}`);

const building = c?.acquire('index');
await Promise.all([lock, ...readers].map((each) => each?.release()));
console.log(`the next builder holds the lock: ${(await building)?.mode}`);
await Promise.all(peers.map((peer) => peer.close()));

/** Checks whether a token is greater than the index builder's token. */
function after(token: number | undefined): boolean {
  return token !== undefined && lock !== undefined && token > lock.token;
}

function start(id: string, port: number): Promise<Peer> {
  const secret = 'correct horse battery staple';
  return createPeer({ id, listen: { host: '127.0.0.1', port }, voters, secret });
}
