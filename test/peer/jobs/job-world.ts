/** Meshes on the manual clock in which all peers share one job. */

import type { PeerWarning } from '../../../src/peer/api/events.ts';
import type { PeerOptions } from '../../../src/peer/api/options.ts';
import type { Peer } from '../../../src/peer/api/peer.ts';
import type { Fire, SingletonOptions } from '../../../src/peer/api/singleton.ts';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { type Mesh, meshOfThree, openPeer, voterOptions, type World } from '../../support/world.ts';

export const lease = 10_000;

/** The wall clock time at which the world starts, which is a whole second. */
export const due: number = Date.UTC(2026, 0, 1);

/** Options for a singleton whose calls pass a string or an exact date. */
export const byId: SingletonOptions = { per: 'id', remember: lease };

export class JobWorld {
  readonly world: World;
  /** The id of the peer that started each run, in order. */
  readonly runs: string[] = [];
  readonly warnings: PeerWarning[] = [];
  /** By default, a call with an argument uses `byId`, and one without is due every second. */
  options: Partial<SingletonOptions> = {};
  work: () => unknown = () => {};
  readonly #heard = new Set<Peer>();

  constructor(world: World) {
    this.world = world;
  }

  get wall(): number {
    return Math.floor(this.world.wallAtZero + this.world.now);
  }

  /** Calls a new singleton, as a scheduled method does. @returns whether the peer ran the work */
  async call(peer: Peer, fire?: Fire): Promise<boolean> {
    if (!this.#heard.has(peer)) peer.on('warning', (warning) => this.warnings.push(warning));
    this.#heard.add(peer);
    const work = async (): Promise<true> => {
      this.runs.push(peer.id);
      await this.work();
      return true;
    };
    const per = this.options.per ?? (fire === undefined ? 1_000 : 'id');
    const options = { ...(per === 'id' ? byId : { per }), ...this.options };
    return (await peer.singleton('job', work, options)(fire)) === true;
  }

  /** Calls the job on each peer in turn. @returns the number of runs that started */
  async fire(peers: readonly Peer[], fire?: Fire): Promise<number> {
    const before = this.runs.length;
    for (const peer of peers) await this.world.run(this.call(peer, fire));
    return this.runs.length - before;
  }

  /** Makes later runs block until the returned function is called. */
  holdWork(): () => void {
    let finish = (): void => {};
    const finished = new Promise<void>((resolve) => {
      finish = resolve;
    });
    this.work = () => finished;
    return () => {
      this.work = () => {};
      finish();
    };
  }

  /** Replaces one of the voters a, b and c, and waits until it is ready. */
  async restart(peer: Peer, waitMs = 2_000): Promise<MeshPeer> {
    await this.world.run(peer.close());
    const next = await openPeer(this.world, voterOptions(peer.id, [...'abc']));
    next.on('warning', (warning) => this.warnings.push(warning));
    this.#heard.add(next);
    await this.world.run(next.ready(), waitMs);
    return next;
  }

  warningsOf(type: PeerWarning['type']): string[] {
    return this.warnings.filter((it) => it.type === type).map(({ message }) => message);
  }
}

export async function threeWithJob(
  options: PeerOptions = {},
): Promise<Mesh<readonly ['a', 'b', 'c']> & { readonly job: JobWorld }> {
  const mesh = await meshOfThree(options);
  return { ...mesh, job: new JobWorld(mesh.world) };
}
