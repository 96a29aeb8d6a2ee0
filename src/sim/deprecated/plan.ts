/** Types for plans, a deprecated format that describes a whole simulation run as plain data. */

import type { Fault, PlanMesh, When } from '../faults/fault.ts';

/**
 * The value that a plan's `version` field must have. This constant is exported only as a type, so
 * use it as `typeof planVersion`.
 */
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

/**
 * A client operation in a plan. It either acquires and releases a lock, or takes part in an
 * election. For an election, `names[0]` is the name of the election.
 */
export interface Operation {
  readonly do: 'acquire';
  readonly host: number;
  readonly names: readonly string[];
  readonly mode: 'exclusive' | 'shared';
  /**
   * How the client behaves, and whether it requests all of the locks in `names` or any one of them.
   * The values include:
   *
   * - `polite`: releases the lock as soon as it is contended.
   * - `share`: downgrades the lock halfway through `holdMs`.
   * - `steal`: steals the lock, always in exclusive mode.
   * - `lead`: campaigns until it has been the leader for a total of `holdMs`.
   * - `resign`: like `lead`, but resigns halfway through.
   * - `always`: runs a singleton for a total of `holdMs`. The singleton's callback fails halfway
   *   through.
   * - `observe`: watches the election for `holdMs`. If `holdMs` is 0, the client watches for as
   *   long as its peer is running.
   * - `nest`: requests the locks in `names` one by one, and uses the `holding` option to declare
   *   the locks that it already holds.
   * - `nest unsaid`: like `nest`, but does not declare the locks that it holds, and eventually
   *   gives up waiting.
   * - `nest and share`: like `nest`, but downgrades each lock after a while.
   * - `nest and let go`: like `nest`, but releases each lock after a while.
   */
  readonly patience:
    | ('wait' | 'try' | 'any' | 'try any' | 'polite' | 'share' | 'steal')
    | ('lead' | 'resign' | 'always' | 'observe')
    | ('nest' | 'nest unsaid' | 'nest and share' | 'nest and let go');
  /**
   * Time from grant to release, in milliseconds. If `patience` is `nest`, this time is divided
   * among the locks in `names`.
   */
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

/** An action in a plan that calls `query` to collect the lock state from all voters. */
export interface Looking {
  readonly do: 'look';
  readonly host: number;
  /** The lock name to query, or `null` for all locks. */
  readonly name: string | null;
}
