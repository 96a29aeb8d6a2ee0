/** What a driver reports to the rest of its peer, and what it starts with. */

import type { Incarnation } from '../../protocol/model/ids.ts';
import type { DiscoveryStart } from '../../protocol/model/options.ts';
import type { Output } from '../../protocol/model/output.ts';
import type { Node } from '../../protocol/node.ts';
import type { Succession } from '../connections/succession.ts';

export type ClaimOutput = Extract<Output, { type: 'granted' | 'failed' | 'lost' | 'wanted' }>;
export type MeshOutput = Extract<
  Output,
  {
    type:
      | 'looked'
      | 'leader'
      | 'voter'
      | 'quorum'
      | 'configuration'
      | 'proposed'
      | 'peeked'
      | 'forgotten'
      | 'recorded'
      | 'records';
  }
>;

/** The driver calls none of these after `close` or `onCrash`. */
export interface DriverEvents {
  onClaimOutput(output: ClaimOutput): void;
  onMeshOutput(output: MeshOutput): void;
  /** The remaining messages of this turn are about to leave. New claims still go with them. */
  onTurnEnding(): void;
  /** The hybrid clock of this peer is too far ahead of its wall clock. */
  onClockAhead(aheadMs: number): void;
  /** Another running process has the id of this peer. */
  onDuplicate(detail: string): void;
  /** Other peers know a newer incarnation of this peer. */
  onStale(newest: Incarnation): void;
  onCrash(error: unknown): void;
  /** Set if this core may have to wait for the old process with its id. */
  readonly succession?: Succession | undefined;
  /** What the last core knew of changes of the mesh (rule 12.16). */
  readonly kept?: Node['kept'];
  /** Set for the first core in a mesh that discovery has found. */
  readonly entry?: DiscoveryStart;
}
