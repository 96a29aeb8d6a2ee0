/** The hook through which lockmesh's own tests add checks to `runSim` and `checkTrace`. */

import type { Host } from '../world/host.ts';
import type { World } from '../world/world.ts';
import type { Assumptions } from './assumptions.ts';
import type { OnViolation } from './violation.ts';

/** A private option key. Its value is a `StartRunChecks` or a `StartTraceChecks`. */
export const moreChecks: unique symbol = Symbol('moreChecks');

/** The part of a run's state that the added checks use. */
export interface CheckedRun {
  readonly world: World;
  readonly assumptions: Assumptions;
  readonly isFaulty: boolean;
  readonly onDeath: Set<(host: Host) => void>;
  fail(source: string, error: unknown): void;
}

/**
 * Called before any peer starts, unless `checks` is false. The result tells whether the test
 * currently permits violations of `exclusion` and `tokens`.
 */
export type StartRunChecks = (run: CheckedRun) => () => boolean;

/** Called before the first event is replayed. */
export type StartTraceChecks = (world: World, onViolation: OnViolation) => void;
