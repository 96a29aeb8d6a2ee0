/** A voter ends a session before its lease only if the process has ended (rule 13.16). */

import type { PeerId } from '../../protocol/model/ids.ts';
import type { CoreView } from '../model/core-view.ts';
import type { MeshModel } from '../model/mesh-model.ts';
import { Checker } from './checker.ts';
import { describeCore } from './wording.ts';

export class Takeover extends Checker {
  watch(model: MeshModel): void {
    const processes = new Map<PeerId, CoreView['process']>();
    model.begun.push(({ core, process }) => processes.set(core.peer, process));
    model.taken.push((core, input) => {
      if (input.type !== 'peer-ended' || processes.get(input.peer)?.isAlive === false) return;
      this.violate(`${describeCore(core)} frees the locks of ${input.peer}, whose process runs`);
    });
  }
}
