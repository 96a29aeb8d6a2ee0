/**
 * Three peers elect a leader, and each of them can see who the leader is. When the leader shuts
 * down, another peer takes over.
 *
 * All three peers run in one process.
 */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createPeer, type Election, type Leader, type LeaderTerm } from 'lockmesh';

// A temporary directory keeps each run of this example separate. In a service, all instances must
// use the same directory, such as '~/.billing-locks'.
const discover = mkdtempSync(join(tmpdir(), 'lockmesh-'));
const options = { discover };
const peers = await Promise.all([createPeer(options), createPeer(options), createPeer(options)]);
await Promise.all(peers.map((peer) => peer.ready()));

// Every peer can read the leader's value. In this example, it is the leader's address.
const elections = peers.map((peer) => peer.elect('scheduler', { value: `http://${peer.id}` }));
const runs = Promise.allSettled(elections.map((election) => election.run(schedule)));

const [first] = await Promise.all(elections.map((election) => seen(election, 0)));
console.log(`all see the same leader: ${elections.every(isSeenAs(first))}`);
console.log(`number of leaders: ${elections.filter(({ isLeader }) => isLeader).length}`);

await peers.find(({ id }) => id === first?.peer)?.close();
const others = elections.filter((_, at) => peers[at]?.id !== first?.peer);
const [second] = await Promise.all(others.map((each) => seen(each, (first?.token ?? 0) + 1)));
console.log(`another peer takes over: ${second?.peer !== first?.peer}`);
console.log(`both remaining peers see the new leader: ${others.every(isSeenAs(second))}`);

await Promise.all(peers.map((peer) => peer.close()));
rmSync(discover, { recursive: true });
console.log(`all campaigns end: ${(await runs).every(({ status }) => status === 'fulfilled')}`);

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
