/**
 * Simulated meshes that are each large in one dimension. The simulator itself checks mutual
 * exclusion and tokens.
 */

import assert from 'node:assert/strict';
import { test } from 'vitest';
import type { Lock } from '../../../src/peer/api/lock.ts';
import type { Sim, SimNode, SimProcess } from '../../../src/sim/index.ts';
import { runSim } from '../../support/rule-checks/with-rules.ts';
import { sizesOf } from '../../support/sim-internals.ts';
import { sizes } from './sizes.ts';

const { voters, members, held, waiters, names } = sizes;
const lease = 2_000;

test(`${voters} voters take turns through a crash and a partition`, async () => {
  await simulate(voters, 0, (sim) => takeTurns(sim, voters / 2 - 1));
});

test(`${members} members take turns through a crash and a partition`, async () => {
  await simulate(3, members, (sim) => takeTurns(sim, members / 2));
});

test(`${held} held locks survive a crash, and only a cut-off holder loses any`, async () => {
  await simulate(3, 1, (sim) => holdMany(sim, held / 2));
});

test(`${waiters} waiters are served in order`, async () => {
  await simulate(3, 2, (sim) => waitInOrder(sim, waiters, 1));
});

test(`${waiters} readers and writers are served in order`, async () => {
  await simulate(3, 2, (sim) => waitInOrder(sim, waiters, 100));
});

test(`${names} names that are locked once leave nothing behind`, async () => {
  await simulate(3, 0, (sim) => lockNamesOnce(sim, names));
});

async function simulate(
  voters: number,
  members: number,
  scenario: (sim: Sim) => Promise<void>,
): Promise<void> {
  // With exact clocks, waiters are served in the order of their calls.
  const clock = { drift: 0, offset: 0 };
  const nodes = range(voters + members).map((at) => ({ id: `n${at}`, votes: at < voters, clock }));
  const peer = { lease, limits: { waitersMax: waiters + 1 } };
  const report = await runSim({ nodes, peer, timeout: 36_000_000 }, async (sim) => {
    await scenario(sim);
    await sim.converge(4 * lease);
    await sim.sleep(2 * lease);
    for (const node of sim.nodes) requireNothingLeft(node, node.index < voters ? nodes.length : 0);
  });
  assert(report.grantsUnderFault > 10, 'Too few locks were granted during a fault');
}

/** All take turns. A voter crashes. Then the last nodes are cut off, and only they lose a lock. */
async function takeTurns(sim: Sim, cutCount: number): Promise<void> {
  const turns = (nodes: readonly SimNode[]): Promise<unknown> => {
    const program = async (process: SimProcess): Promise<void> => {
      for (const turn of range(8)) await (await take(process, `name ${turn}`)).release();
    };
    return Promise.all(nodes.map((node) => node.run(program)));
  };
  const others = sim.nodes.slice(1);
  const own = await Promise.all(others.map(({ id, peer }) => peer.acquire(id)));
  await Promise.all([turns(others), crashAndRestart(sim)]);
  const cutOff = sim.nodes.slice(-cutCount);
  sim.partition([cutOff.map(({ id }) => id)]);
  const late = turns(cutOff);
  await Promise.all([turns(sim.nodes.slice(0, -cutCount)), sim.sleep(2 * lease)]);
  assert(own.slice(0, -cutCount).every(isHeld) && own.slice(-cutCount).every(isLost));
  sim.heal();
  await Promise.all([late, ...own.map((lock) => lock.release())]);
}

/** The locks survive the crash of a voter. A member that is cut off loses its locks. */
async function holdMany(sim: Sim, each: number): Promise<void> {
  const takeAll = async (node: number, prefix: string): Promise<Lock[]> => {
    const locks: Lock[] = [];
    while (locks.length < each) {
      const names = range(500).map((at) => `${prefix}/${locks.length + at}`);
      locks.push(...(await Promise.all(names.map((name) => sim.node(node).peer.acquire(name)))));
    }
    return locks;
  };
  const [ofVoter, ofMember] = await Promise.all([takeAll(1, 'voter'), takeAll(3, 'member')]);
  await crashAndRestart(sim);
  assert(ofMember.every(isHeld));
  sim.partition([[3]]);
  const kept = [...ofVoter, ...(await takeAll(2, 'member'))];
  assert(kept.every(isHeld) && ofMember.every(isLost));
  await Promise.all(kept.map((lock) => lock.release()));
}

/** The holder is cut off, and a voter crashes. No waiter passes a writer, or is passed by one. */
async function waitInOrder(sim: Sim, count: number, writerEvery: number): Promise<void> {
  const first = await sim.node(4).peer.acquire('x');
  const served: number[] = [];
  const givesUp = (at: number): boolean => at % 10 === 1;
  const wait = async (at: number): Promise<void> => {
    await sim.sleep(2 * at);
    const { peer } = sim.node(1 + (at % 3));
    const wanted = { name: 'x', mode: at % writerEvery === 0 ? 'exclusive' : 'shared' } as const;
    const answer = peer.acquire(wanted, { timeout: givesUp(at) ? lease / 2 : undefined });
    if (givesUp(at)) return await assert.rejects(answer, { code: 'ERR_LOCK_TIMEOUT' });
    const lock = await answer;
    served.push(at);
    await sim.sleep(1);
    await lock.release();
  };
  const waiting = Promise.all(range(count).map(wait));
  await sim.sleep(2 * count + lease);
  sim.partition([[4]]);
  await sim.until(() => served.length > count / 4);
  assert(isLost(first));
  await Promise.all([waiting, crashAndRestart(sim)]);
  // The readers between two writers have the same rank.
  const rank = (at: number): number => Math.floor(at / writerEvery) + Math.ceil(at / writerEvery);
  const patient = range(count).filter((at) => !givesUp(at));
  assert.deepEqual(served.map(rank), patient.map(rank));
}

async function lockNamesOnce(sim: Sim, count: number): Promise<void> {
  let taken = 0;
  const caller = async (process: SimProcess): Promise<void> => {
    while (taken < count) await (await take(process, `name ${taken++}`)).release();
  };
  const callers = range(200).map((at) => sim.node(1 + (at % 2)).run(caller));
  await sim.until(() => taken > count / 4);
  sim.node(0).crash();
  await sim.until(() => taken > count / 2);
  await sim.node(0).restart();
  await sim.until(() => taken > 0.75 * count);
  sim.partition([[1]], { for: 2 * lease });
  await Promise.all(callers);
}

async function crashAndRestart(sim: Sim): Promise<void> {
  sim.node(0).crash();
  await sim.sleep(2 * lease);
  await sim.node(0).restart();
  await sim.converge(4 * lease);
}

/** Acquires a lock, and asks again while there is no quorum. */
async function take(process: SimProcess, name: string): Promise<Lock> {
  return await process.peer.acquire(name).catch(async (error) => {
    assert.equal(error.code, 'ERR_NO_QUORUM');
    await process.sleep(100);
    return await take(process, name);
  });
}

function requireNothingLeft(node: SimNode, sessionsMax: number): void {
  const { id, peer } = node;
  const sizes = sizesOf(node);
  const { held, pending } = peer.status();
  const left = `${id} keeps too much: ${JSON.stringify({ ...sizes, held, pending })}`;
  assert(sizes.entries + sizes.rounds + sizes.awaiting + held + pending === 0, left);
  assert(Math.max(sizes.endings, sizes.tracked) <= 10_000 && sizes.sessions <= sessionsMax, left);
}

const isHeld = (lock: Lock): boolean => lock.held && !lock.signal.aborted;
const isLost = (lock: Lock): boolean => lock.signal.aborted && !lock.held;
const range = (length: number): number[] => Array.from({ length }, (_, at) => at);
