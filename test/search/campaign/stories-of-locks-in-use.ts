/**
 * Stories of a holder that vanishes while it works, in single-host mode (rule 13.25). They see only
 * the application's calls. Each lock in use must wait, and must move soon after that wait, whatever
 * happens to the voters meanwhile. Nothing else may wait. Times are in seconds.
 */

import type { Peer } from '../../../src/peer/index.ts';
import type { SimNode } from '../../../src/sim/index.ts';
import { type DeployedRun, type DeployedStory, isReady, type Plot } from './deployed-run.ts';
import { close } from './stories-of-ordinary-days.ts';
import { exit, kill, othersThan, quiet, take, waitMsOf } from './stories-of-takeover.ts';
import { withGoals } from './story-goals.ts';

type Work = () => Promise<void>;

/** Runs `work` under a lock. Never resolves before the work has started. */
type Use = (peer: Peer, work: Work) => Promise<unknown>;

interface Kind {
  readonly hold: Use;
  /** The conflicting call of the other peers. By default, `hold`. */
  readonly rival?: Use;
}

function exclusive(name: string): Use {
  return (peer, work) => peer.locks.request(name, work);
}

function kindsOf(run: DeployedRun): Readonly<Record<string, Kind>> {
  let occurrence = 0;
  return {
    callback: { hold: exclusive('callback') },
    acquired: {
      async hold(peer, work) {
        await using _lock = await peer.acquire('acquired');
        await work();
      },
    },
    shared: {
      hold: (peer, work) => peer.locks.request('shared', { mode: 'shared' }, work),
      rival: exclusive('shared'),
    },
    downgraded: {
      async hold(peer, work) {
        await (await peer.acquire('downgraded')).downgrade();
        await work();
      },
      rival: exclusive('downgraded'),
    },
    reused: {
      async hold(peer, work) {
        await (await peer.acquire('reused', { linger: 5_000 })).release();
        await run.pass(0, 0.2);
        await peer.locks.request('reused', work);
      },
      rival: exclusive('reused'),
    },
    names: {
      hold: (peer, work) => peer.acquire(['first', 'second']).then(work),
      rival: exclusive('second'),
    },
    permit: { hold: (peer, work) => peer.semaphore('pool', 1).request(work) },
    leader: {
      async hold(peer, work) {
        await using election = peer.elect('boss');
        await election.run(work);
      },
    },
    worker: {
      async hold(peer, work) {
        const { promise, resolve } = Promise.withResolvers();
        await using _worker = peer.singleton('worker', () => work().then(resolve), {
          per: 'always',
        });
        await promise;
      },
    },
    runOnce: { hold: (peer, work) => peer.runOnce('once', work) },
    job: {
      async hold(peer, work) {
        const options = { per: 'id', remember: 10_000, overlap: false } as const;
        const fire = peer.singleton('report', () => work().then(() => true), options);
        // An occurrence is skipped while an earlier run may still overlap it.
        const isClosed = (): boolean => peer.status().state.startsWith('clos');
        while (!(await fire(`${occurrence++}`).catch(isClosed))) await run.pass(0.25);
      },
    },
    coordinator: {
      async hold(peer, work) {
        const coordinator = peer.runCoordinator({ overlap: false });
        while (!peer.status().state.startsWith('clos')) {
          const key = `nightly:${new Date(Date.now() + (occurrence++ % 100)).toISOString()}`;
          const runs = await coordinator.shouldRun(key, 60_000).catch(() => false);
          if (runs) return await work().finally(() => coordinator.onComplete(key));
          await run.pass(0.25);
        }
      },
    },
  };
}

/** Takes locks that are not in use when the holder vanishes. @returns their names */
async function takeUnused(run: DeployedRun, holder: SimNode, other: SimNode): Promise<string[]> {
  await take(holder, 'released');
  await (await holder.peer.acquire('cached', { linger: 60_000 })).release();
  const awaited = await other.peer.acquire('awaited');
  void holder.peer.acquire('awaited').catch(() => {});
  await run.pass(0.11);
  // The holder's list is stale: it still has this name, but the voters know of the release.
  const isCalm = run.deployment.instances.length > 2;
  if (isCalm) await take(holder, 'stale');
  await run.pass(0.01);
  void run.until(() => !holder.isUp, 30).then(() => awaited.release());
  return ['released', 'cached', 'awaited', ...(isCalm ? ['stale'] : [])];
}

async function stop(run: DeployedRun, node: SimNode): Promise<void> {
  if (node.isUp) await close(run, node, { drain: 0 });
  else kill(run, node);
}

/** Resolves when the holder's process is gone. */
async function vanish(run: DeployedRun, holder: SimNode): Promise<void> {
  const how = run.sim.random.pick(['kill', 'exit', 'close'] as const);
  if (how === 'close') await stop(run, holder);
  else if (how === 'exit') exit(run, holder);
  else kill(run, holder);
}

/** Changes the voters or the mesh. Each pause is over when this resolves. */
async function disturb(run: DeployedRun): Promise<void> {
  const { deployment, sim } = run;
  const { instances, voters } = deployment;
  const node = sim.random.pick(voters.length > 0 && sim.random.chance(0.8) ? voters : instances);
  const fault = sim.random.pick(['kill', 'close', 'close', 'pause', 'add', 'stop all'] as const);
  if (fault === 'pause') {
    const ms = run.ms(0.1, waitMsOf(run) / 5_000);
    node.pause(ms);
    return await sim.sleep(ms);
  }
  if (fault === 'kill') kill(run, node);
  if (fault === 'close') await stop(run, node);
  if (fault === 'stop all') {
    if (sim.random.chance(0.5)) await Promise.all(instances.map((each) => stop(run, each)));
    else for (const each of instances) kill(run, each);
  }
  if (fault !== 'add' && deployment.instances.length > 0 && sim.random.chance(0.4)) return;
  const next = deployment.add({ boot: 100 });
  if (sim.random.chance(0.5)) await run.at(() => isReady(next), 1.5);
}

async function play(run: DeployedRun, hasFaults: boolean): Promise<void> {
  const { deployment, sim } = run;
  await run.warm(sim.random.pick([1, 2, 3, 4, 5]));
  const holder = sim.random.pick(deployment.instances);
  const kinds = Object.entries(kindsOf(run));
  const working = new Set<string>();
  for (const [name, { hold }] of kinds)
    void hold(holder.peer, () => new Promise(() => working.add(name))).catch(() => {});
  await run.at(() => working.size === kinds.length, 2);
  const waitMs = waitMsOf(run);
  // The lists are renewed ten times per wait, and clocks drift by up to 1%.
  const leastMs = 0.89 * waitMs;
  let vanishedAt = Infinity;
  const startRivals = (): void => {
    deployment.run(({ id, peer }) => {
      if (id === holder.id) return;
      for (const [name, { hold, rival = hold }] of kinds) {
        const work = async (): Promise<void> => {
          const ms = sim.now - vanishedAt;
          run.check('in-use', ms >= leastMs, `${id} starts "${name}" ${ms} ms after the exit`);
          working.delete(name);
        };
        // Only a peer that closes rejects these calls, or its successor would miss the deadline.
        void rival(peer, work).catch(() => {});
      }
    });
  };
  const asksEarly = sim.random.chance(0.5);
  if (asksEarly) startRivals();
  await run.pass(0, sim.random.pick([0, 0.5, 12]));
  const [other] = othersThan(run, holder);
  const unused = other === undefined ? [] : await takeUnused(run, holder, other);
  await vanish(run, holder);
  vanishedAt = sim.now;
  if (other === undefined) deployment.add({ boot: 100 });
  else if (!hasFaults || sim.random.chance(0.5)) {
    // Ask before or after the voters have read the list.
    await run.pass(sim.random.pick([0, 0.01]));
    // A reader would have to wait for the rivals that are ahead of it.
    const names = asksEarly ? [] : ['shared', 'downgraded'];
    const reads = names.map((name) => other.peer.locks.request(name, { mode: 'shared' }, () => {}));
    await run.within(1, Promise.all([...reads, ...unused.map((name) => take(other, name))]));
  }
  if (!asksEarly) startRivals();
  while (hasFaults && sim.now < vanishedAt + 0.6 * waitMs) {
    await disturb(run);
    await run.pass(0, (sim.random.pick([0.001, 0.03, 0.2]) * waitMs) / 1_000);
  }
  await sim.sleep(Math.max(0, vanishedAt + waitMs - sim.now) + 1_000);
  run.check('in-use', working.size === 0, `${[...working]} still wait 1 s after their time`);
}

const leases = [5, 10, 10, 30];

const plots = {
  'in-use-holder-vanishes': { ...quiet, leases, play: (run) => play(run, false) },
  'in-use-while-voters-change': { ...quiet, leases, share: 4, play: (run) => play(run, true) },
} satisfies Record<string, Plot>;

export const storiesOfLocksInUse: Readonly<Record<string, DeployedStory>> = withGoals(plots, {
  'in-use-holder-vanishes': [
    ['leader crashes', 'voter adopts a lock', 'peer takes over a lock'],
    ['leader closes', 'voter adopts a lock'],
  ],
  'in-use-while-voters-change': [
    ['voter adopts a lock', 'member gains a vote', 'peer takes over a lock'],
    ['voter adopts a lock', 'peer bootstraps', 'peer takes over a lock'],
  ],
});
