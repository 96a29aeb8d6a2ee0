/** Stories of real-world use: crowds, bursts, many locks, unusual clocks and rolling updates. */

import type { Lock, Peer } from '../../../src/peer/index.ts';
import type { SimNode } from '../../../src/sim/index.ts';
import type { Wish } from './calls.ts';
import type { Run } from './run.ts';
import { calm, crash, cut, five, type Story, stall, three, threeWithClocks } from './story.ts';
import { drawHabits, traffic } from './traffic.ts';

export const storiesOfUse: Readonly<Record<string, Story>> = {
  'dozens of callers of one process come and go in waves': {
    goal: 'an entry stood too far back for a vote',
    mesh: { voters: 3 },
    faults: {},
    async play(run, [busy, other]) {
      const drawWish = drawHabits(run);
      for (let waves = run.random.between(2, 3); waves > 0; waves -= 1) {
        run.ask(run.random.pick([busy, other]), 0.4);
        for (let callers = run.random.between(20, 60); callers > 0; callers -= 1) {
          run.call(run.random.chance(0.9) ? busy : other, [drawWish(0.005)]);
          if (run.random.chance(0.2)) await run.pass(0, 0.02);
        }
        await run.pass(0.3, 1);
      }
    },
  },

  'processes make bursts of calls in one turn': {
    goal: 'a vote was given back',
    mesh: { voters: 3 },
    faults: {},
    async play(run, nodes) {
      const drawWish = drawHabits(run);
      for (const node of nodes.slice(0, 3)) {
        run.call(
          node,
          Array.from({ length: run.random.pick([10, 40, 120]) }, () => drawWish(0)),
        );
        if (run.random.chance(0.5)) await run.pass(0, 0.5);
      }
      await run.pass(0, 2);
    },
  },

  'a process holds many locks while a voter crashes': {
    goal: 'a held claim was told to a voter in recovery',
    mesh: { ...three, members: 0 },
    async play(run, [holder, voter]) {
      const length = run.random.chance(0.3) ? 2_000 : 100;
      const holdMs = run.leases(1.5);
      const wish = (_: unknown, at: number): Wish => ({
        kind: 'acquire',
        names: [`n${at}`],
        holdMs,
      });
      run.call(holder, Array.from({ length }, wish));
      await run.pass(0.3, 0.6);
      crash(run, voter);
      await run.pass();
      run.ask(voter, 0, { names: ['n0', `n${length - 1}`] });
      await run.pass(2, 2);
    },
  },

  'the clocks differ by the full drift': {
    goal: 'a claim was lost by its longest hold',
    mesh: threeWithClocks(0, 0, 0),
    peer: { maxClockDrift: 0.2 },
    faults: calm,
    async play(run, [holder, ...others]) {
      for (const { clock } of others) clock.drift(249_999);
      run.ask(holder, 4, { maxHold: run.leases(1, 3) });
      await run.pass(0.2, 0.4);
      run.ask(others[0], 0.5);
      if (run.random.chance(0.5)) cut(run, holder, others, 2);
      await traffic(run, run.leases(4));
    },
  },

  'a wall clock is too far ahead for a moment': {
    mesh: { ...threeWithClocks(0, 0, 0), hasDisk: true, leaseMs: 10_000 },
    peer: { maxClockAhead: 2_000 },
    faults: calm,
    async play(run, [node]) {
      const calls = traffic(run, run.leases(5));
      const ms = run.random.pick([4_000, 4_000, 3_600_000, 172_800_000]);
      await run.pass(0, 1);
      const cached = { names: ['kept'], linger: run.leases(1) };
      for (let count = 0; count < 3; count += 1) run.ask(node, 1, cached);
      await run.pass(0.1, 0.2);
      node.clock.jump(ms);
      run.ask(node, 0);
      await run.pass(0, run.random.pick([0.01, 1]));
      node.clock.jump(-ms);
      await calls;
      await run.sim.converge(run.leases(4) + redialMsMax);
    },
  },

  'a rollout changes a mesh option': {
    mesh: { ...three, leaseMs: 2_000, members: 0, prepareTimeoutMs: 200 },
    faults: calm,
    async play(run, nodes) {
      const peer = run.random.pick([{ lease: 1_000 }, { maxClockDrift: 0.05 }, { quorum: 3 }]);
      for (const options of [peer, { lease: 2_000, maxClockDrift: 0.01, quorum: 2 }]) {
        run.ask(nodes[0], 4);
        for (const node of nodes.toReversed()) {
          await run.pass(0.1, run.random.pick([0.1, 1.5]));
          await node.restart({ peer: options });
          await run.pass();
          run.ask(node, 0.2);
        }
        await run.sim.converge(run.leases(4) + redialMsMax);
      }
    },
  },

  'a rolling restart that waits for ready() loses no lock': {
    mesh: { ...three, leaseMs: 2_000, members: 1 },
    faults: calm,
    async play(run, [holder, ...others]) {
      const lock = await take(run, holder, 8);
      const calls = traffic(run, run.leases(3));
      for (const node of others) {
        await node.stop({ drain: run.leases(0, 0.1) });
        await (await node.restart()).ready();
      }
      await run.pass(1, 1);
      run.check('ready', lock.held, `${holder.id} lost a lock in a rolling restart`);
      await calls;
    },
  },

  'a claim without a quorum steals nothing': {
    mesh: { ...five, members: 0, leaseMs: 2_000 },
    faults: calm,
    async play(run, [thief, ...others]) {
      const lock = await take(run, others[0], 4);
      cut(run, thief, run.random.shuffled(others).slice(1), 3);
      await run.pass(0, 1.2);
      run.ask(thief, 0.1, { kind: 'steal', names: [lock.name], timeout: run.leases(0.3) });
      await run.pass(0.5, 1);
      run.check('stealing', lock.held, `${thief.id} stole a lock without a quorum`);
    },
  },

  'other processes appear beside the mesh': {
    goal: 'a second process with one id was refused',
    mesh: { isWarm: true },
    faults: { kinds: [] },
    hasGuests: true,
    play: (run) => traffic(run, run.leases(4)),
  },

  'a process takes a cached lock again and again': {
    goal: 'a lingering lock was granted again',
    async play(run, [busy, other]) {
      const linger = run.leases(1);
      const restLeases = run.random.pick([0, 0.02]);
      for (let calls = 0; calls < 60; calls += 1) {
        run.ask(calls < 20 || run.random.chance(0.9) ? busy : other, 0.001, { linger });
        await run.pass(restLeases, restLeases);
      }
    },
  },

  'peers whose clocks are a minute apart ask at once, some with linger': {
    goal: 'a token was raised',
    mesh: { ...threeWithClocks(0, 30_000, -30_000), hasDisk: true },
    async play(run, nodes) {
      for (let turns = 0; turns < 8; turns += 1) {
        for (const node of nodes) run.ask(node, 0.01, { linger: run.random.pick([undefined, 50]) });
        await run.pass(0.1, 0.4);
      }
    },
  },

  'a peer steals a lock for which its other callers wait': {
    goal: 'a claim was lost to one that steals',
    mesh: three,
    async play(run, [node, late]) {
      for (let turns = 0; turns < 3; turns += 1) {
        for (let callers = 0; callers < 3; callers += 1) run.ask(node, 0.3);
        await run.pass(0.1, 0.2);
        stall(run, late, [node], 0.1);
        run.ask(node, 0, { kind: 'steal' });
        await run.pass(0.8, 1);
      }
    },
  },

  'a writer downgrades while writers and readers wait': {
    goal: 'a holder shared what it had held alone',
    async play(run, [writer, reader]) {
      const linger = run.leases(1);
      run.ask(writer, 0.2, { kind: 'downgrade', names: ['z'], linger });
      run.ask(writer, 0.1, { names: ['z'], linger });
      run.ask(writer, 0.1, { kind: 'nest, downgrade', names: ['x', 'y'] });
      await run.pass();
      run.ask(reader, 0.1, { names: ['x', 'y'], mode: 'shared' });
      await run.pass(0.5, 2);
    },
  },

  'a voter loses its disk': {
    mesh: { ...threeWithClocks(0, 20, -20), hasDisk: true },
    faults: { kinds: ['hold', 'partition', 'pause', 'reset'] },
    async play(run, [voter]) {
      const calls = traffic(run, run.leases(4));
      await run.pass(0.5, 2);
      voter.crash({ disk: 'wiped' });
      await Promise.all([voter.restart(), calls]);
    },
  },

  'callers take one lock in a loop': {
    mesh: { members: 0 },
    async play(run, nodes) {
      // No loop asks again after the last wave, so that the mesh can come to rest.
      let waves = 3;
      const loop = (node: SimNode, left: number): void => {
        const names = run.random.chance(0.9) ? ['x'] : ['x', 'y'];
        const onGrant = () => left > 0 && waves > 0 && loop(node, left - 1);
        run.ask(node, 0, { names, linger: 0, onGrant });
      };
      for (; waves > 0; waves -= 1) {
        for (let callers = 8; callers > 0; callers -= 1) loop(run.random.pick(nodes), 10);
        await run.pass(0.3, 1);
      }
    },
  },

  'busy processes take many locks that are mostly free': {
    mesh: { members: 0 },
    async play(run, nodes) {
      for (let calls = 300; calls > 0; calls -= 1) {
        const names = [`n${run.random.between(1, 12)}`];
        const node = run.random.pick(nodes.slice(0, 2));
        run.ask(node, run.random.pick([0, 0, 0.01, 0.05]), { names, linger: 0 });
        await run.sim.sleep(run.random.between(0, 15));
      }
    },
  },

  'calls of every kind meet the batches of a hot lock': {
    goal: 'a claim was granted on the round of its batch',
    mesh: { isWarm: true },
    async play(run, [busy, other]) {
      const { random } = run;
      const rareWishes: readonly Partial<Wish>[] = [
        ...(['contended', 'downgrade', 'steal', 'try'] as const).map((kind) => ({ kind })),
        { giveUpMs: 1 },
        { holdMs: run.leases(0.3) },
        { holdMs: run.leases(0.3), maxHold: run.leases(0.05) },
        { linger: 50 },
        { mode: 'shared' },
        { names: ['x', 'y'] },
      ];
      let isOver = false;
      const loop = (node: SimNode, left: number): void => {
        const onGrant = () => left > 0 && !isOver && loop(node, left - 1);
        const rare = random.chance(0.15) ? random.pick(rareWishes) : {};
        run.ask(node, 0, { holdMs: random.pick([0, 0, 0, 1]), linger: 0, onGrant, ...rare });
      };
      for (let waves = 3; waves > 0; waves -= 1) {
        for (let callers = random.between(4, 16); callers > 0; callers -= 1) {
          loop(random.chance(0.8) ? busy : other, 6);
        }
        await run.pass();
        if (random.chance(0.3)) cut(run, busy, [other], random.pick([0.05, 1.5]));
        await run.pass(1, 2);
      }
      isOver = true;
    },
  },

  'a peer closes while a callback ignores its signal': {
    mesh: { ...three, leaseMs: 4_000 },
    faults: calm,
    async play(run, [holder, waiter]) {
      const { random, sim } = run;
      const { peer, sleep } = await holder.run((process) => process);
      const [name, start] = random.pick(callbackForms);
      const [drain, moreMs] = [random.pick([0, 0, 300]), random.pick([20, 600, 1_500, 9_000])];
      const awaitsClose = random.chance(0.3);
      let expiresAt = Number.POSITIVE_INFINITY;
      let isWorking = true;
      await new Promise<void>((onBegun) => {
        const work = async (): Promise<void> => {
          onBegun();
          await sleep(200);
          // The last renewal may be a part of a lease old.
          expiresAt = sim.now + run.leases(0.7);
          const closed = peer.close({ drain });
          // The work lasts by the time of the scenario, like a write that is still under way.
          void closed.then(() => holder.crash());
          if (awaitsClose) await closed;
          await sim.sleep(moreMs);
          isWorking = false;
        };
        void sleep(0).then(() => start(peer, work).catch(() => {}));
      });
      const onGrant = (): void => {
        const message = `${name} is granted while a callback of ${holder.id} runs under it`;
        run.check('callbacks', !isWorking || sim.now >= expiresAt, message);
      };
      run.ask(waiter, 0, { names: [name], onGrant });
      peer.locks.request(name, { holding: [] }, onGrant).catch(() => {});
      await run.pass(3, 3);
    },
  },
};

/** Each way to run a callback under a lock, with the name of that lock. */
const callbackForms: readonly (readonly [
  string,
  (peer: Peer, work: () => Promise<void>) => Promise<unknown>,
])[] = [
  ['kept', (peer, work) => peer.locks.request('kept', work)],
  ['kept', (peer, work) => peer.locks.request('kept', { linger: 1_000 }, work)],
  ['kept', (peer, work) => peer.locks.request('kept', () => peer.locks.request('inner', work))],
  ['kept', (peer, work) => peer.elect('kept').run(work)],
  ['kept#0', (peer, work) => peer.semaphore('kept', 1).request(work)],
  ['kept@1', (peer, work) => peer.singleton('kept', work, { per: 'id', remember: 10_000 })(1)],
];

/** The longest pause before a refused peer dials again. */
const redialMsMax = 10_000;

/** Takes a lock that random calls do not use, for about so many leases. */
function take(run: Run, node: SimNode, leases: number): Promise<Lock> {
  return new Promise((onGrant) => run.ask(node, leases, { names: ['kept'], onGrant }));
}
