/**
 * What fast-check.ts and vitest.ts need from the simulator. In the package, these two are ES
 * modules and the rest is CommonJS. They import only this module, so they share classes and state
 * with `lockmesh` and `lockmesh/sim`. See bundle.js.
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
