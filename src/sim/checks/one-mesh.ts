/**
 * With `discover`, two meshes can never hold locks at the same time (protocol.md, section 13). A
 * mesh can hold locks while one of its cores has a valid claim, or runs and reports a quorum.
 */

import type { CoreView } from '../model/core-view.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import { Checker } from './checker.ts';
import { describeCore } from './wording.ts';

export class OneMesh extends Checker {
  /** The cores that belong to a mesh, and whether each reports a quorum. */
  readonly #cores = new Map<CoreView, boolean>();
  /** The cores that were paused, and have taken no step since. Their report is out of date. */
  readonly #stale = new WeakSet<CoreView>();
  readonly #hadQuorum = new WeakSet<CoreView>();
  #hasTwoOrigins = false;

  watch(model: MeshModel): void {
    model.begun.push((core) => {
      if (core.origin === null) return;
      this.#cores.set(core, false);
      this.#countOrigins();
    });
    model.gone.push((core) => {
      if (this.#cores.delete(core)) this.#countOrigins();
    });
    model.emitted.push((core, output) => {
      if (output.type === 'quorum' && core.origin !== null) this.#cores.set(core, output.present);
      if (output.type === 'quorum') this.#hadQuorum.add(core);
    });
    model.stepped.push((core) => {
      if (this.#hasTwoOrigins) this.#stale.delete(core);
    });
    model.turned.push(() => {
      if (this.#hasTwoOrigins) this.#check();
    });
  }

  #countOrigins(): void {
    this.#hasTwoOrigins = new Set([...this.#cores.keys()].map(({ origin }) => origin)).size > 1;
  }

  #check(): void {
    const able = [...this.#cores.keys()].filter((core) => this.#canHold(core));
    const [one] = able;
    const other = able.find(({ origin }) => origin !== one?.origin);
    if (one === undefined || other === undefined) return;
    this.violate(
      `two meshes can hold locks: that of ${describeCore(one)}, and that of ` +
        `${describeCore(other)}. Check that discovery lists every running instance within ` +
        'discoveryDelay, and that no running peer refuses connections.',
    );
  }

  #canHold(core: CoreView): boolean {
    if (core.host.machine.isPaused) this.#stale.add(core);
    if (this.#cores.get(core) === true && !this.#stale.has(core)) return true;
    // Its locks are carried from an earlier mesh. The check `carry` follows them (rule 13.17).
    if (!this.#hadQuorum.has(core)) return false;
    return [...core.held].some(({ asked }) => core.core.holds(asked.claim));
  }
}
