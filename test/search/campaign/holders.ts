/** Processes in single-host mode that each hold locks, which other processes wait for. */

import { PeerClosedError } from '../../../src/peer/index.ts';
import type { SimNode } from '../../../src/sim/index.ts';
import { releaseAtClose } from '../../support/release-at-close.ts';
import { type DeployedRun, isReady } from './deployed-run.ts';
import { type Held, kill, othersThan, take, waitMsOf } from './stories-of-takeover.ts';

type Mishap = 'crash' | 'close' | 'short pause' | 'long pause';

interface Waiter {
  readonly node: SimNode;
  readonly holder: SimNode;
  readonly served: Promise<unknown>;
}

export class Holders {
  readonly #run: DeployedRun;
  readonly #locks = new Map<SimNode, readonly Held[]>();
  readonly #waiters: Waiter[] = [];
  readonly #closed = new Set<SimNode>();
  #hadLongPause = false;

  private constructor(run: DeployedRun) {
    this.#run = run;
  }

  /** Starts so many processes. By default, each holds one lock. */
  static async start(
    run: DeployedRun,
    count: number,
    hold: (node: SimNode) => Promise<readonly Held[]> = holdOne,
  ): Promise<Holders> {
    const holders = new Holders(run);
    const nodes = Array.from({ length: count }, () => run.deployment.add({ boot: run.ms(0, 1) }));
    await run.until(() => nodes.every(isReady), 3);
    for (const node of nodes) holders.#locks.set(node, (await hold(node)).map(releaseAtClose));
    for (const holder of nodes) {
      for (const node of othersThan(run, holder).slice(0, 2)) holders.want(node, holder);
    }
    await run.pass(0, run.sim.random.pick([0.01, 3]));
    run.witness.reset();
    return holders;
  }

  /** Lets a node wait for each lock of a holder. */
  want(node: SimNode, holder: SimNode): void {
    const names = this.#locks.get(holder)?.flatMap((lock) => lock.names) ?? [];
    const served = Promise.all(names.map((name) => take(node, name))).catch((error: unknown) => {
      const isExcused = error instanceof PeerClosedError;
      this.#run.check('calls', isExcused, `A waiting call on ${node.id} fails with ${error}`);
    });
    this.#waiters.push({ node, holder, served });
  }

  killQuorum(): void {
    const { deployment, sim } = this.#run;
    for (const node of sim.random.shuffled(deployment.voters).slice(0, 2)) kill(this.#run, node);
  }

  /** @returns once the process has ended, or runs again */
  async suffer(node: SimNode, mishap: Mishap): Promise<void> {
    const run = this.#run;
    if (mishap === 'close') this.#closed.add(node);
    if (mishap === 'close') await run.within(2.5, node.stop());
    if (mishap === 'close' || mishap === 'crash') return kill(run, node);
    this.#hadLongPause ||= mishap === 'long pause';
    const seconds = mishap === 'long pause' ? 12 : 2;
    node.pause(seconds * 1_000);
    await run.pass(seconds + 0.001);
  }

  /**
   * Within so many seconds, each survivor gets a free lock and the locks of the closed peers. Those
   * of the killed ones move after their wait (rule 13.25). A survivor's own locks outlast their old
   * deadlines, and then go to their waiters.
   */
  async judge(terms: { mayLose?: boolean; seconds?: number } = {}): Promise<void> {
    const run = this.#run;
    const { mayLose = this.#hadLongPause, seconds = this.#hadLongPause ? 6 : 1 } = terms;
    const survivors = run.deployment.instances.filter(({ isUp }) => isUp);
    const waiters = this.#waiters.filter(({ node }) => node.isUp);
    const heirs = waiters.filter(({ holder }) => !holder.isUp).map(({ served }) => served);
    const freed = waiters.filter(({ holder }) => this.#closed.has(holder)).map((it) => it.served);
    await run.within(seconds, Promise.all([...freed, ...survivors.map((node) => take(node))]));
    await run.pass(0.001); // `endedAt` is set at the end of a turn
    const leftMs = run.platformEffects.endedAt + waitMsOf(run) - run.sim.now;
    const moved = run.within(Math.max(0, leftMs / 1_000) + 1, Promise.all(heirs));
    await run.pass(run.sim.random.pick([0.5, 11]));
    for (const lock of survivors.flatMap((node) => this.#locks.get(node) ?? [])) {
      run.check('kept', lock.held || mayLose, `${lock.name} is lost: ${lock.signal.reason}`);
      await lock.release();
    }
    const others = waiters.filter(({ holder }) => holder.isUp).map(({ served }) => served);
    await run.within(mayLose ? 11 : 1, Promise.all(others));
    await moved;
  }
}

async function holdOne({ id, peer }: SimNode): Promise<readonly Held[]> {
  return [await peer.acquire(`of ${id}`)];
}
