/**
 * What fast-check.ts and vitest.ts take from the simulator. The package has these two as ES
 * modules, and all else as CommonJS: this is the one module that they import, so that they share
 * the classes and the state of `lockmesh` and `lockmesh/sim`. See bundle.js.
 */

export type { Lock } from '../peer/lock.ts';
export type { DrawOptions, StrategyName } from './draw-plan.ts';
export { drawPlan } from './draw-plan.ts';
export { type LockCommand, type LockSubject, type One, Player, peers } from './lock-player.ts';
export { parsePlan } from './parse-plan.ts';
export type { Plan } from './plan.ts';
export { knownOptions, numberOf, refuse } from './refusals.ts';
export { resolveSim } from './resolve-sim.ts';
export type { Scenario } from './run-once.ts';
export { runSeeds } from './run-sim.ts';
export type { Sim } from './sim.ts';
export { type SimMatchers, simMatchers } from './sim-matchers.ts';
export type { SimOptions } from './sim-options.ts';
export { parseToken } from './sim-token.ts';
