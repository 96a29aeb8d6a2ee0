/**
 * Each exit that a core is told of has really happened (rules 13.16, 13.21). The other checks rely
 * on this, because a recorded trace has those inputs, but not the exits.
 */

import type { PeerId } from '../../protocol/model/ids.ts';
import type { CoreView } from '../model/core-view.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import { Checker } from './checker.ts';
import { describeCore } from './wording.ts';

export class Takeover extends Checker {
  watch(model: MeshModel): void {
    const processes = new Map<PeerId, CoreView['process']>();
    model.begun.push(({ core, process }) => processes.set(core.peer, process));
    const requireExit = (core: CoreView, peer: PeerId, action: string): void => {
      if (processes.get(peer)?.isAlive === false) return;
      this.violate(
        `${describeCore(core)} ${action} of peer ${peer} as if that peer had exited, ` +
          `but ${peer} is still running`,
      );
    };
    model.taken.push((core, input) => {
      if (input.type === 'peer-ended') requireExit(core, input.peer, 'freed the locks');
      if (input.type !== 'renew') return;
      for (const peer of input.exited) requireExit(core, peer, 'renewed the votes');
    });
  }
}
