/** Defines a grant, as the checks see it. */

import type { WatchedCore } from '../../peer/runtime/runtime.ts';
import type { ClaimId, Stamp } from '../../protocol/model/ids.ts';
import type { Resource } from '../../protocol/model/message.ts';
import type { Host } from '../world/host.ts';

/** A claim that a core has granted, or has carried over from the previous core (rule 13.17). */
export interface Grant {
  readonly host: Host;
  /** The process that runs `core`. After a restart, the host has a different process. */
  readonly process: Host['process'];
  readonly core: WatchedCore;
  readonly claim: ClaimId;
  /** After a downgrade, all resources are shared (rule 8.9). */
  resources: readonly Resource[];
  readonly token: Stamp;
  /** The time of the grant, in the simulation's true time. */
  readonly atUs: number;
}

/**
 * Returns whether the current step may have happened before the grant that `host` made at `atUs`.
 * That is possible only in a trace with missing records.
 */
export type MayPrecede = (host: Host, atUs: number) => boolean;
