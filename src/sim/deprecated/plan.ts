/** Plans: whole runs as plain data. They are deprecated. */

import type { Fault, PlanMesh, When } from '../faults/fault.ts';

/** The `version` of a valid plan. Only its type is exported, as `typeof planVersion`. */
export const planVersion = 2;

/**
 * One run, as plain data. `runSim` uses only its faults.
 *
 * @deprecated Write the faults in the scenario, or use `swarm()`.
 */
export interface Plan {
  readonly version: number;
  readonly seed: number;
  readonly mesh: PlanMesh;
  /** Time at which all faults end and the mesh must recover, in milliseconds from the start. */
  readonly healAtMs: number;
  readonly steps: readonly PlanStep[];
}

/** An action in a plan, and the time at which it happens. */
export interface PlanStep {
  readonly when: When;
  readonly act: Act;
}

/**
 * A client action or a fault. Times are in milliseconds, and `forMs` is the duration of a fault.
 */
export type Act = Operation | Looking | Fault;

/** A lock request and its release, or an action on the election that `names[0]` identifies. */
export interface Operation {
  readonly do: 'acquire';
  readonly host: number;
  readonly names: readonly string[];
  readonly mode: 'exclusive' | 'shared';
  /**
   * The behavior of the client. It requests either all of the names or any one of them.
   *
   * - `polite`: releases the lock as soon as it is contended.
   * - `share`: downgrades the lock halfway through `holdMs`.
   * - `steal`: steals the lock, always in exclusive mode.
   * - `lead`: campaigns until it has been the leader for a total of `holdMs`. With `resign`, it
   *   resigns halfway through.
   * - `always`: runs work that fails halfway through and is stopped after a total of `holdMs`.
   * - `observe`: watches the election for `holdMs`. If that is 0, it watches as long as its peer is
   *   running.
   * - `nest`: requests the names one by one, and declares the locks that it already holds. With
   *   `nest unsaid`, it declares nothing and eventually gives up. The other two variants downgrade
   *   or release each lock after a while.
   */
  readonly patience:
    | ('wait' | 'try' | 'any' | 'try any' | 'polite' | 'share' | 'steal')
    | ('lead' | 'resign' | 'always' | 'observe')
    | ('nest' | 'nest unsaid' | 'nest and share' | 'nest and let go');
  /** Time from grant to release, in milliseconds. A `nest` client divides it among its names. */
  readonly holdMs: number;
  /** The `timeout` of the call, or 0 for none. */
  readonly timeoutMs: number;
  /** Time until the call's signal aborts, in milliseconds, or 0 if it never aborts. */
  readonly giveUpMs: number;
  /** The `maxHold` of the call, or 0 for none. */
  readonly maxHoldMs: number;
  /** The `linger` of the call, or 0 for none. */
  readonly lingerMs: number;
}

/** A `query` that collects the lock state from all voters. */
export interface Looking {
  readonly do: 'look';
  readonly host: number;
  /** The lock name to query, or `null` for all locks. */
  readonly name: string | null;
}
