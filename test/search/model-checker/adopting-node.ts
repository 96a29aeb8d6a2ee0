/** The core, bundled with the driver's real decision to adopt a lock (rule 13.25). */

import { Adoption } from '../../../src/peer/discovery/adoption.ts';
import type { InUseList } from '../../../src/peer/runtime/runtime.ts';
import type { PeerId } from '../../../src/protocol/model/ids.ts';
import type { Input, Time } from '../../../src/protocol/model/input.ts';
import { Node } from '../../../src/protocol/node.ts';
import type { Opened } from '../../support/open-bundle.ts';

/** A voter sees the first refusal of a peer that has exited, and reads the lists. */
export interface Refusal {
  readonly voter: PeerId;
  readonly exited: PeerId;
  readonly lists: readonly InUseList[];
}

export class AdoptingNode extends Node {
  /** Returns the inputs with which the driver would answer the refusal. */
  inputsAfter({ exited, lists, voter }: Refusal, { now }: Time): readonly Input[] {
    const inputs: Input[] = [];
    const context: Opened = {
      core: { driver: { node: this, dispatch: (input: Input) => inputs.push(input) } },
      log: { write() {} },
      options: { id: voter },
      runtime: { inUseLists: { read: () => lists }, monotonic: () => now },
    };
    new Adoption(context).adopt(new Set(), exited);
    return inputs;
  }
}
