/**
 * Follows each procedure in docs/fixed-voters.md while an unreachable host holds locks that all
 * other peers want. The simulator fails a run that has two holders.
 */

import { describe, expect, test } from 'vitest';
import { runSim } from '../../support/rule-checks/with-rules.ts';

const lease = 1_000;
const partitionMs = 6 * lease;
/** With `replicas`, the unreachable voter is responsible for only some names. */
const names = Array.from({ length: 6 }, (_, at) => `invoice:${at}`);

const meshes = {
  unanimous: { voters: [...'abc'], peer: { quorum: 'unanimous' } },
  'one voter': { voters: [...'a'] },
  'two voters': { voters: [...'ab'] },
  'replicas: 1': { voters: [...'abc'], peer: { replicas: 1 } },
  'replicas: 3': { voters: [...'abcde'], peer: { replicas: 3 } },
  'replicas: 3, unanimous': { voters: [...'abcde'], peer: { replicas: 3, quorum: 'unanimous' } },
};

/** Does what the manual says. A step on the unreachable host waits until the partition ends. */
class Operator {
  constructor(sim, { voters, members, unreachable }) {
    this.sim = sim;
    this.voters = voters;
    this.members = members;
    this.unreachable = unreachable;
    this.healsAt = sim.now + partitionMs;
  }

  async reach(id) {
    if (id === this.unreachable) await this.sim.sleep(Math.max(0, this.healsAt - this.sim.now));
    return this.sim.node(id);
  }

  async roll(ids, peer = {}) {
    for (const id of ids) await (await (await this.reach(id)).restart({ peer })).ready();
  }

  rollAll(peer) {
    return this.roll([...this.voters, ...this.members], peer);
  }

  async changeVoters(voters) {
    const kept = this.voters.filter((id) => voters.includes(id));
    const removed = this.voters.filter((id) => !voters.includes(id));
    await this.roll([...voters.filter((id) => !kept.includes(id)), ...kept], { voters });
    if (removed.length >= kept.length) await this.roll(removed, { voters, members: true });
    await this.untilInForce(voters);
    for (const id of removed) await (await this.reach(id)).remove();
    await this.roll(this.members, { voters });
  }

  untilInForce(voters) {
    const listed = () => this.sim.node(voters[0]).peer.status().voters;
    return this.sim.until(() => String(listed().map(({ id }) => id)) === String(voters));
  }

  /** An unreachable member needs no power cut, because it cannot keep a lock without voters. */
  async powerOff() {
    if (this.members.includes(this.unreachable)) return;
    const node = this.sim.node(this.unreachable);
    node.crash({ network: 'silent' });
    await node.remove();
  }

  async startTogether(voters) {
    const peers = voters.map((id) => this.sim.node(id).restart({ peer: { voters } }));
    await Promise.all(peers.map(async (peer) => (await peer).ready()));
  }

  async recover() {
    const reachable = [...this.voters, ...this.members].filter((id) => id !== this.unreachable);
    for (const id of reachable) await this.sim.node(id).remove();
    await this.sim.sleep(lease);
    await this.startTogether([...this.voters.slice(0, -1), 'x']);
  }
}

const withoutLast = (it) => it.voters.slice(0, -1);

/** Each procedure, and the smallest number of voters that it applies to. */
const procedures = [
  ['a rolling update', 1, (it) => it.rollAll()],
  ['a shorter lease', 1, (it) => it.rollAll({ lease: lease / 2 })],
  ['a majority quorum', 3, (it) => it.rollAll({ quorum: 'majority' })],
  ['a new address', 1, (it) => it.rollAll({ voters: ['a:7401', ...it.voters.slice(1)] })],
  ['adding two voters', 1, (it) => it.changeVoters([...it.voters, 'x', 'y'])],
  ['replacing the first voter', 2, (it) => it.changeVoters([...it.voters.slice(1), 'x'])],
  ['replacing the last voter', 2, (it) => it.changeVoters([...withoutLast(it), 'x'])],
  ['removing two voters', 3, (it) => it.changeVoters(it.voters.slice(0, -2))],
  [
    'a rollback',
    1,
    async (it) => {
      await it.roll(['a'], { lease: lease / 2 });
      await it.roll(['a'], { lease });
    },
  ],
  [
    'a start without the state file',
    1,
    async (it) => {
      (await it.reach('a')).crash({ disk: 'wiped' });
      await it.roll(['a']);
    },
  ],
  [
    'the recovery from quorum loss',
    1,
    async (it) => {
      await it.powerOff();
      await it.recover();
    },
  ],
];

/** The new voters are a quorum of their own list, so these need a voter that is known to be off. */
const removals = [
  ['the recovery from quorum loss', 'unanimous', (it) => it.recover()],
  ['the recovery from quorum loss', 'one voter', (it) => it.recover()],
  ['the recovery from quorum loss', 'two voters', (it) => it.recover()],
  ['the recovery from quorum loss', 'replicas: 1', (it) => it.recover()],
  ['going to one voter', 'two voters', (it) => it.startTogether(['a'])],
  ['replacing a lost voter', 'two voters', (it) => replaceLost(it)],
  ['replacing a lost voter', 'unanimous', (it) => replaceLost(it)],
];

/** The replacement cannot become ready first, so the operator does not wait for it. */
async function replaceLost(it) {
  const voters = [...withoutLast(it), 'x'];
  for (const id of ['x', ...withoutLast(it)]) {
    await it.sim.node(id).restart({ peer: { voters } });
    await it.sim.sleep(lease / 2);
  }
}

/** Resolves once the procedure has finished, and another peer has acquired every lock. */
function follow(procedure, { voters, peer, disk, unreachable = voters.at(-1) }) {
  // A single voter needs a member to compete with.
  const members = [...(voters.length === 1 ? 'w' : ''), ...(unreachable === 'm' ? 'm' : '')];
  const nodes = [
    ...voters.map((id) => ({ id, disk })),
    ...members.map((id) => ({ id, votes: false })),
    ...['x', 'y'].map((id) => ({ id, disk, spare: true })),
  ];
  const options = { nodes, peer: { lease, ...peer }, seeds: 1, shrink: false, timeout: 90 * lease };
  return runSim(options, async (sim) => {
    const holder = sim.node(unreachable);
    const locks = await Promise.all(names.map((name) => holder.peer.acquire(name)));
    const others = sim.nodes.filter((node) => node !== holder);
    sim.partition([[unreachable], others.map(({ id }) => id)], { for: partitionMs });
    const operator = new Operator(sim, { voters, members, unreachable });
    const taken = new Set();
    for (const node of others) {
      for (const name of names) void node.run((process) => contend(process, name, taken));
    }
    await procedure(operator);
    await operator.reach(unreachable);
    if (holder.isUp) await Promise.all(locks.map((lock) => lock.release()));
    await sim.until(() => taken.size === names.length);
  });
}

async function contend({ peer, signal, sleep }, name, taken) {
  while (!signal.aborted && !taken.has(name)) {
    await peer.withLock(name, () => taken.add(name)).catch(() => sleep(lease / 2));
  }
}

describe.each(Object.entries(meshes))('%s', (_, mesh) => {
  const applicable = procedures.filter(([, votersMin]) => mesh.voters.length >= votersMin);

  test.each(applicable)('%s gives no second holder, and finishes', async (_, _min, procedure) => {
    await follow(procedure, { ...mesh, disk: true });
    await follow(procedure, { ...mesh, disk: false });
    await follow(procedure, { ...mesh, disk: true, unreachable: 'm' });
  });
});

describe.each([true, false])('with state files: %s', (disk) => {
  test.each(removals)('%s (%s) is safe only after a power cut', async (_, mesh, procedure) => {
    const setting = { ...meshes[mesh], disk };
    await expect(follow(procedure, setting)).rejects.toThrow('two holders');
    await follow((it) => it.powerOff().then(() => procedure(it)), setting);
  });
});
