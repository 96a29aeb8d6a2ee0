/** The quorum condition that the rule checks share. */

import type { MeshOptions } from '../../../src/protocol/model/configuration.ts';
import type { PeerId } from '../../../src/protocol/model/ids.ts';

/** Whether the voters that pass `test` are a quorum of a configuration (protocol section 12). */
export function isQuorumOf(options: MeshOptions, test: (voter: PeerId) => boolean): boolean {
  const { voters, replicas, quorum } = options;
  return voters.filter(test).length >= voters.length - replicas + quorum;
}
