/**
 * Three peers elect a leader, and each of them can see who the leader is. When the leader shuts
 * down, another peer takes over.
 *
 * All three peers run in one process. The optional argument is the first of three consecutive free
 * ports.
 */

import { once } from 'node:events';
import { createPeer, type Election, type Leader, type LeaderTerm, type Peer } from 'lockmesh';

const firstPort = Number(process.argv[2] ?? 7431);
const ids = ['a', 'b', 'c'];
const voters = Object.fromEntries(ids.map((id, at) => [id, `ws://127.0.0.1:${firstPort + at}`]));
const peers = await Promise.all(ids.map((id, at) => start(id, firstPort + at)));
await Promise.all(peers.map((peer) => peer.ready()));

// Every peer can read the leader's value. In this example, it is the leader's address.
const elections = peers.map((peer) => peer.elect('scheduler', { value: `http://${peer.id}` }));
const runs = Promise.allSettled(elections.map((election) => election.run(schedule)));

const [first] = await Promise.all(elections.map((election) => seen(election, 0)));
console.log(`all see the same leader: ${elections.every(isSeenAs(first))}`);
console.log(`number of leaders: ${elections.filter(({ isLeader }) => isLeader).length}`);

await peers.find(({ id }) => id === first?.peer)?.close();
const others = elections.filter((_, at) => ids[at] !== first?.peer);
const [second] = await Promise.all(others.map((each) => seen(each, (first?.token ?? 0) + 1)));
console.log(`another peer takes over: ${second?.peer !== first?.peer}`);
console.log(`both remaining peers see the new leader: ${others.every(isSeenAs(second))}`);

await Promise.all(peers.map((peer) => peer.close()));
console.log(`all campaigns end: ${(await runs).every(({ status }) => status === 'fulfilled')}`);

function start(id: string, port: number): Promise<Peer> {
  const secret = 'correct horse battery staple';
  return createPeer({ id, listen: { host: '127.0.0.1', port }, voters, secret });
}

/** Runs on the leader. It must stop when `signal` aborts, and fence its writes with `token`. */
async function schedule({ signal, token }: LeaderTerm): Promise<number> {
  if (!signal.aborted) await once(signal, 'abort');
  return token;
}

/** Waits until the election has a leader whose token is at least `token`. */
function seen(election: Election, token: number): Promise<Leader> {
  const { current } = election;
  if (current !== null && current.token >= token) return Promise.resolve(current);
  return new Promise((resolve) => {
    election.once('change', () => resolve(seen(election, token)));
  });
}

function isSeenAs(leader: Leader | undefined): (election: Election) => boolean {
  return ({ current }) => current?.value === leader?.value;
}
