/**
 * Arbitraries for testing simulations with fast-check.
 *
 * @module
 */

export type { DrawOptions, StrategyName } from './draw-plan.ts';
export { type LockCommandsOptions, LockScript, lockCommands } from './lock-commands.ts';
export type { LockCommand, LockSubject, One } from './lock-player.ts';
export { simPlan } from './plan-arbitrary.ts';
