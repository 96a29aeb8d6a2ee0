/** Stories of large semaphores and nested shared locks. permits.ts and readers.ts check them. */

import { LockmeshError } from '../../../src/peer/index.ts';
import type { SwarmOptions } from '../../../src/sim/index.ts';
import { slowestMs } from '../../support/slowest-delay.ts';
import type { Wish } from './calls.ts';
import type { DeployedRun } from './deployed-run.ts';
import { Permits } from './permits.ts';
import type { Run } from './run.ts';
import { type Cast, calm, roomy, type Story } from './story.ts';

const healthy = { mesh: { ...roomy, leaseMs: 2_000 }, faults: calm };

/** These faults break no assumption, so the callers can compare their locks. */
const faults: SwarmOptions = {
  kinds: ['crash', 'half-open', 'hold', 'lag', 'partition', 'pause', 'reset'],
};

/** Each doubling of a search takes a round trip, and rival claims take some more. */
const tripsMax = 16;

export const storiesOfPermits: Readonly<Record<string, Story>> = {
  'permits: a backlog in a healthy mesh': {
    ...healthy,
    goal: 'a call waited while more than 32 permits were held',
    async play(run, nodes) {
      const findMs = await expectHealth(run);
      await backlog(run, nodes, findMs);
    },
  },

  'permits: a backlog under faults': {
    goal: 'a permit was lost while calls waited',
    faults,
    play: (run, nodes) => backlog(run, nodes, run.leases(0.7)),
  },

  'permits: all but one are held, and then their number is raised': {
    ...healthy,
    goal: 'a try found the last of more than 32 permits',
    async play(run, [holder, ...others]) {
      const { random, sim } = run;
      const findMs = await expectHealth(run);
      const permits = random.chance(0.1) ? 1_023 : random.pick([33, 50, 100]);
      const wish = (holds: number, more?: Partial<Wish>): Wish => {
        return { kind: 'pool', names: ['pool'], permits, holdMs: holds * findMs, ...more };
      };
      run.call(
        holder,
        times(permits - 1, () => wish(9)),
      );
      await watch(run, findMs);
      run.call(random.pick(sim.nodes), [wish(2, { kind: 'try pool' })]);
      await watch(run, findMs);
      const { heldCount } = run.permits;
      run.check('unused', heldCount === permits, `${heldCount} of ${permits} permits are held`);
      // The only permit that becomes free must serve these calls, one after the other.
      run.call(
        others[0],
        times(4, () => wish(0.1)),
      );
      await watch(run, 3 * findMs);
      run.call(others[0], [wish(3), wish(0), wish(0, { permits: permits + 1 })]);
      await watch(run);
    },
  },

  'permits: nearly full in a healthy mesh': {
    ...healthy,
    goal: 'a call waited while more than 32 permits were held',
    async play(run, nodes) {
      await nearlyFull(run, nodes, await expectHealth(run));
    },
  },

  'permits: nearly full under faults': {
    goal: 'a permit was lost while calls waited',
    faults,
    play: (run, nodes) => nearlyFull(run, nodes, run.leases(0.2)),
  },

  'readers within readers, and writers, in a healthy mesh': {
    ...healthy,
    goal: 'an inner lock outlived its outer lock while a writer waited',
    async play(run, nodes) {
      await readAndWrite(run, nodes, (await expectHealth(run)) / 4);
    },
  },

  'readers within readers, and writers, under faults': {
    goal: 'an inner lock outlived its outer lock while a writer waited',
    faults,
    play: (run, nodes) => readAndWrite(run, nodes, run.leases(0.2)),
  },
};

/** Turns on the bounds of time. @returns how long a call may need for what is free */
async function expectHealth({ mesh, permits, readers, sim }: Run): Promise<number> {
  await Promise.all(sim.nodes.map(({ peer }) => peer.ready()));
  permits.findMsMax = tripsMax * Math.ceil(2 * slowestMs(mesh.latency));
  readers.answerMsMax = permits.findMsMax;
  return permits.findMsMax;
}

/** Looks for unused permits for `ms`, or until all calls have ended. */
async function watch(run: Run, ms = Infinity): Promise<void> {
  const { permits, sim } = run;
  const endMs = sim.now + Math.min(ms, 100 * permits.findMsMax);
  do {
    await sim.sleep(permits.findMsMax / 4);
    permits.checkUnused();
  } while (sim.now < endMs && sim.nodes.some((node) => run.open(node).length > 0));
}

/** Long calls fill most of a semaphore. Short calls of a busy node and of others share the rest. */
async function backlog(run: Run, [busy, ...others]: Cast, unitMs: number): Promise<void> {
  const { random, sim } = run;
  const permits = random.pick([33, 33, 40, 64]);
  const counts = random.pick([[permits], [permits], [permits, permits, 3, permits + 2]]);
  const share = random.pick([0, 0.1, 0.3]);
  const sometimes = (): number | undefined => {
    return random.chance(share) ? random.between(1, 3 * unitMs) : undefined;
  };
  const linger = random.between(1, unitMs);
  const short = (): Wish => ({
    kind: random.chance(share / 2) ? 'try pool' : 'pool',
    names: ['pool'],
    permits: random.pick(counts),
    holdMs: random.between(0, unitMs >> 1),
    timeout: sometimes(),
    giveUpMs: sometimes(),
    linger: random.chance(share) ? linger : undefined,
    maxHold: random.chance(2 * share) ? random.between(1, unitMs) : undefined,
  });
  for (let left = permits - random.between(1, 3); left > 0; left -= 1) {
    const holdMs = random.between(5 * unitMs, 7 * unitMs);
    run.call(random.pick(sim.nodes), [{ kind: 'pool', names: ['pool'], permits, holdMs }]);
  }
  const isHealthy = run.permits.findMsMax < Infinity;
  const pass = (ms: number): Promise<void> => (isHealthy ? watch(run, ms) : sim.sleep(ms));
  await pass(unitMs / 2);
  run.call(busy, times(random.between(20, 50), short));
  for (let waves = 4; waves > 0; waves -= 1) {
    await pass(unitMs / 2);
    run.call(random.pick(others.slice(0, 2)), times(random.between(1, 4), short));
  }
  await pass(isHealthy ? Infinity : 4 * unitMs);
}

/** Single calls wait in turn for the last permit, so their peers keep claims between them. */
async function nearlyFull(run: Run, [holder, ...others]: Cast, unitMs: number): Promise<void> {
  const { random, sim } = run;
  const call = { kind: 'pool', names: ['pool'], permits: 40 } as const;
  const isHealthy = run.permits.findMsMax < Infinity;
  const pass = (ms: number): Promise<void> => (isHealthy ? watch(run, ms) : sim.sleep(ms));
  run.call(
    holder,
    times(39, () => ({ ...call, holdMs: random.between(9 * unitMs, 12 * unitMs + 2_000) })),
  );
  for (let left = 10; left > 0; left -= 1) {
    await pass(unitMs);
    const maxHold = random.chance(0.1) ? 9 * unitMs : undefined;
    const timeout = random.chance(0.1) ? random.between(1, unitMs) : undefined;
    const holdMs = left === 10 ? 2 * unitMs : unitMs;
    run.call(random.pick(others.slice(0, 2)), [{ ...call, holdMs, maxHold, timeout }]);
  }
  await pass(isHealthy ? Infinity : 4 * unitMs);
}

/** @param lockMs for how long a reader holds each of its locks */
async function readAndWrite(run: Run, nodes: Cast, lockMs: number): Promise<void> {
  const { random, sim } = run;
  const reader = (kind: Wish['kind'], count: number): Wish => {
    return { kind, names: times(count, () => 'x'), holdMs: count * lockMs };
  };
  run.call(nodes[0], [reader('nest, chain', 40)]);
  for (let turns = 0; turns < 3; turns += 1) {
    run.call(random.pick(nodes), [reader('nest, shared', random.between(2, 4))]);
    await sim.sleep(random.between(0, Math.ceil(lockMs)));
    run.call(random.pick(nodes), [{ kind: 'write', names: ['x'], holdMs: lockMs }]);
    await sim.sleep(8 * lockMs);
  }
}

/** Plays a story of discovery, while the callers of each instance crowd on one semaphore. */
export async function withPermits(run: DeployedRun, play: () => Promise<void>): Promise<void> {
  const { deployment, sim } = run;
  const permits = new Permits({ sim, check: run.check.bind(run) });
  let isOver = false;
  deployment.run(async (process) => {
    const { id, peer, random, signal } = process;
    const caller = async (): Promise<void> => {
      while (!isOver && !signal.aborted && !peer.status().state.startsWith('clos')) {
        const wish = { kind: 'pool', permits: 33, holdMs: 2_000 + 18_000 * random() } as const;
        await permits.use({ ...process, ...wish, signal: undefined }).catch((error: unknown) => {
          const isClosed = error instanceof LockmeshError && error.code === 'ERR_PEER_CLOSED';
          run.check('calls', isClosed, `A call for a permit on ${id} fails with ${error}`);
        });
      }
    };
    await Promise.all(times(15, caller));
  });
  await play();
  isOver = true;
}

function times<T>(length: number, make: () => T): T[] {
  return Array.from({ length }, make);
}
