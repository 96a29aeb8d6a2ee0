/** The applications in a fault sweep. They hold locks, and wait for each other's locks. */

import { type Lock, type Peer, PeerClosedError } from '../../../src/peer/index.ts';
import type { SimNode } from '../../../src/sim/index.ts';
import { releaseAtClose } from '../../support/release-at-close.ts';
import { JudgedRun } from '../campaign/judged-run.ts';

export class Workload extends JudgedRun {
  readonly #held = new Map<Peer, Lock[]>();
  readonly #stolen = new Set<string>();
  /** The peers that have read the result of `runOnce` before the bootstrap. */
  readonly #witnesses = new Set<Peer>();
  readonly #calls = new Set<{ readonly peer: Peer }>();
  /** The peers that a long pause may have cost their locks. */
  readonly #excused = new Set<Peer>();
  #runs = 0;
  #probes = 0;

  /** Whether a running peer still waits for a call. */
  get isWaiting(): boolean {
    const { peers } = this;
    return [...this.#calls].some(({ peer }) => peers.includes(peer));
  }

  get peers(): readonly Peer[] {
    return this.sim.deployment.instances.filter(({ isUp }) => isUp).map(({ peer }) => peer);
  }

  async start(): Promise<void> {
    const holders = this.sim.deployment.instances;
    for (const { id, peer } of holders) {
      const own = await peer.acquire([`own-${id}`, `second-${id}`]);
      const shared = await peer.acquire('shared', { mode: 'shared' });
      // A carry must preserve a token from a cached range, a maxHold and a downgrade.
      const cached = await peer.acquire(`cached-${id}`, { linger: 1_000 });
      const downgraded = await peer.acquire(`downgraded-${id}`, { maxHold: 600_000 });
      await downgraded.downgrade();
      this.#held.set(peer, [own, shared, cached, downgraded].map(releaseAtClose));
      await this.#runOnce(peer);
      this.#witnesses.add(peer);
    }
    // A cached lock is not carried, so `probe` must get it.
    await holders.at(-1)?.peer.locks.request('free', { linger: 60_000 }, () => {});
    // A released lock counts as in use for 100 ms more (rule 13.25).
    await this.sim.sleep(150);
    this.sim.deployment.run(({ id, peer }) => {
      const names = holders.filter((it) => it.id !== id).map((it) => `own-${it.id}`);
      for (const name of [...names, 'shared']) this.#track(peer, take(peer, name));
    });
  }

  /** Takes a lock, and keeps it until the end of the run. */
  async hold({ peer }: SimNode, name: string): Promise<void> {
    const lock = releaseAtClose(await peer.acquire(name));
    this.#held.set(peer, [...(this.#held.get(peer) ?? []), lock]);
  }

  release({ peer }: SimNode): void {
    for (const lock of this.#held.get(peer) ?? []) this.#track(peer, lock.release());
    this.#held.delete(peer);
  }

  steal({ id, peer }: SimNode): void {
    const victim = this.sim.deployment.instances.find((node) => node.id !== id);
    if (victim === undefined) return;
    const name = `second-${victim.id}`;
    this.#stolen.add(name);
    this.#track(
      peer,
      peer.acquire(name, { steal: true }).then((lock) => lock.release()),
    );
  }

  /** Resolves once each running peer has had a free lock, and the result of `runOnce`. */
  async probe(): Promise<void> {
    // A peer may have been killed while it was using the previous probe's lock.
    const name = this.#probes++ === 0 ? 'free' : `free ${this.#probes}`;
    await Promise.all(this.peers.map((peer) => take(peer, name).then(() => this.#runOnce(peer))));
  }

  /** A paused voter renews nobody's locks. A paused bystander loses only its own (rule 13.21). */
  onLongPause({ peer }: SimNode): void {
    const isVoter = this.peers.some((it) => it.status().voters.some(({ id }) => id === peer.id));
    for (const excused of isVoter ? this.peers : [peer]) this.#excused.add(excused);
  }

  /** The running processes still have their locks, and the stored result (rules 13.17, 14.7). */
  checkKept(): void {
    const peers = this.peers.filter((peer) => !this.#excused.has(peer));
    for (const lock of peers.flatMap((peer) => this.#held.get(peer) ?? [])) {
      const isStolen = lock.names.some((name) => this.#stolen.has(name));
      this.check('kept', lock.held || isStolen, `${lock.name} is lost: ${lock.signal.reason}`);
    }
    const hasWitness = peers.some((peer) => this.#witnesses.has(peer));
    this.check('kept', this.#runs === 1 || !hasWitness, 'The result of runOnce is lost');
  }

  /** The simulator checks exclusion at each grant, so it misses holders left by a split brain. */
  checkSingleHolders(): void {
    const exclusive = this.#locks.filter(({ held, mode }) => held && mode === 'exclusive');
    const names = exclusive.flatMap((lock) => lock.names);
    const twice = names.find((name, at) => names.indexOf(name) !== at);
    this.check('exclusion', twice === undefined, `${twice} still has two holders`);
  }

  get #locks(): readonly Lock[] {
    return this.peers.flatMap((peer) => this.#held.get(peer) ?? []);
  }

  #runOnce(peer: Peer): Promise<unknown> {
    return peer.runOnce('once', () => ++this.#runs, { keep: 600_000 });
  }

  #track(peer: Peer, promise: Promise<unknown>): void {
    const call = { peer };
    this.#calls.add(call);
    const onError = (error: unknown): void => {
      this.check('calls', error instanceof PeerClosedError, `A call on ${peer.id} fails: ${error}`);
    };
    void promise.catch(onError).then(() => this.#calls.delete(call));
  }
}

async function take(peer: Peer, name: string): Promise<void> {
  const lock = await peer.acquire(name);
  await lock.release();
}
