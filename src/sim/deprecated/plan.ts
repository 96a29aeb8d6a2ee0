/** Plans: whole runs as plain data. They are deprecated. */

import type { Fault, PlanMesh, When } from '../faults/fault.ts';

/** The `version` of a valid plan. The package exports only its type: `typeof planVersion`. */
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
  /** When faults end and the mesh has to show that it recovers, in milliseconds from its start. */
  readonly healAtMs: number;
  readonly steps: readonly PlanStep[];
}

/** Something that happens in a run, and when. */
export interface PlanStep {
  readonly when: When;
  readonly act: Act;
}

/** A step of a client, or a fault. Times are in milliseconds; `forMs` is how long a fault lasts. */
export type Act = Operation | Looking | Fault;

/** One claim from its call to its end, or an action on the election named by the first name. */
export interface Operation {
  readonly do: 'acquire';
  readonly host: number;
  readonly names: readonly string[];
  readonly mode: 'exclusive' | 'shared';
  /**
   * How the client behaves. It requests all of the names, or any one of them.
   *
   * - A polite client releases the lock when it is contended.
   * - A sharing client downgrades after half of its time.
   * - A stealing client requests an exclusive lock.
   * - A leader campaigns until it has led for its total time. With `resign`, it resigns halfway.
   * - With `always`, the work fails halfway, and is stopped after its total time.
   * - An observer watches the election for its time. 0 means as long as its peer lives.
   * - A nesting client requests the names one by one, and declares the locks that it holds. With
   *   `nest unsaid`, it declares nothing and gives up in time. The other variants downgrade or
   *   release each lock after a while.
   */
  readonly patience:
    | ('wait' | 'try' | 'any' | 'try any' | 'polite' | 'share' | 'steal')
    | ('lead' | 'resign' | 'always' | 'observe')
    | ('nest' | 'nest unsaid' | 'nest and share' | 'nest and let go');
  /** The time from grant to release. A nesting client divides it among its names. */
  readonly holdMs: number;
  /** The call's own limit; 0: none. */
  readonly timeoutMs: number;
  /** The call's signal aborts after so long; 0: never. */
  readonly giveUpMs: number;
  /** The call's `maxHold`; 0: none. */
  readonly maxHoldMs: number;
  /** The call's `linger`; 0: none. */
  readonly lingerMs: number;
}

/** A `query` of the locks on all voters. */
export interface Looking {
  readonly do: 'look';
  readonly host: number;
  /** `null` for all. */
  readonly name: string | null;
}
