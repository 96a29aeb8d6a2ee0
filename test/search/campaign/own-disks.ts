/** Gives each instance across hosts its own disk for saved runs, and damages those disks. */

import type { Sim, SimNode } from '../../../src/sim/index.ts';
import { RunFiles } from '../../../src/sim/world/run-files.ts';
import { SocketFiles } from '../../../src/sim/world/socket-directory.ts';
import { modelOf } from '../../support/rule-checks/run-checks.ts';
import type { DeployedRun } from './deployed-run.ts';

type Contents = RunFiles['contents'];

export class OwnDisks {
  readonly #sim: Sim;
  readonly #backups = new Map<SimNode, Contents[]>();

  /** Call this before the first instance is added. */
  constructor({ platformEffects: { discovery }, sim }: DeployedRun) {
    this.#sim = sim;
    const { kernel } = modelOf(sim).world;
    const enroll = discovery.enroll.bind(discovery);
    discovery.enroll = (...given) => {
      const instance = enroll(...given);
      // A pod already has files. Other instances get them as if from `$STATE_DIRECTORY`.
      instance.runFiles ??= new RunFiles(kernel, new SocketFiles());
      return instance;
    };
  }

  backUp(node: SimNode): void {
    const backups = this.#backups.get(node) ?? [];
    this.#backups.set(node, [...backups, structuredClone(this.#contentsOf(node))]);
  }

  /** Restores a random backup of the disk of `from` to that of `node`, which must be down. */
  restore(node: SimNode, from: SimNode = node): void {
    const backup = this.#sim.random.pick(this.#backups.get(from) ?? [new Map()]);
    this.wipe(node);
    for (const [name, files] of backup) this.#contentsOf(node).set(name, new Map(files));
  }

  wipe(node: SimNode): void {
    this.#contentsOf(node).clear();
  }

  #contentsOf({ id }: SimNode): Contents {
    const files = modelOf(this.#sim).world.hosts.get(id)?.instance?.runFiles;
    if (files === undefined) throw new Error(`${id} has no disk`);
    return files.contents;
  }
}
