/** Attaches the mesh model and the guarantee checks to each run of a simulation. */

import {
  type CheckedRun,
  moreChecks,
  type StartRunChecks,
} from '../../../src/sim/checks/more-checks.ts';
import type { OnViolation } from '../../../src/sim/checks/violation.ts';
import type { Sim } from '../../../src/sim/index.ts';
import { firstFactsOf } from '../mesh-model/mesh-facts.ts';
import { MeshModel } from '../mesh-model/mesh-model.ts';
import { sumEffects } from '../mesh-model/model-effects.ts';
import { runStateOf } from '../sim-internals.ts';
import { guaranteeCheckers, startCheckers } from './checkers.ts';
import { watchDeadlockProgress } from './deadlock-progress.ts';

/** Subscribes to the model of a run, before any peer starts. */
export type WatchModel = (model: MeshModel, onViolation: OnViolation) => void;

/** The checks that assume bounded clock drift, as `exclusion` does (protocol section 1). */
const timedChecks: readonly string[] = [
  'circles',
  'in-use',
  'one-mesh',
  'records',
  'survival',
  'told-first',
];

/** The checks that rely on the discovery assumption, as `exclusion` does (section 13). */
const oneMeshChecks: readonly string[] = ['in-use', 'one-mesh', 'told-first'];

interface RunChecks {
  readonly model: MeshModel;
  splitBrainUntilMs: number;
}

const checksOfRun = new WeakMap<CheckedRun, RunChecks>();

/** Adds the guarantee checks to the options of a simulation. `withRules` adds all checks. */
export function withGuarantees<Options>(options: Options, watch?: WatchModel): Options {
  const start: StartRunChecks = (run) => {
    const { assumptions, world } = run;
    const model = new MeshModel(world);
    const checks = { model, splitBrainUntilMs: 0 };
    const allowsSplitBrain = (): boolean => world.nowMs < checks.splitBrainUntilMs;
    const onViolation: OnViolation = (violation) => {
      const { check } = violation;
      if (oneMeshChecks.includes(check) && allowsSplitBrain()) return;
      if (timedChecks.includes(check) && !assumptions.guaranteeExclusion) return;
      run.fail(check, violation);
    };
    checksOfRun.set(run, checks);
    run.onDeath.add((host) => model.onDeath(host));
    startCheckers(guaranteeCheckers, { model, onViolation });
    watch?.(model, onViolation);
    const maxClockDrift = initialDriftOf(run);
    watchDeadlockProgress({ isFaulty: () => run.isFaulty, maxClockDrift, onViolation }, model);
    return allowsSplitBrain;
  };
  return { ...options, [moreChecks]: start };
}

/** Returns the smallest `maxClockDrift` among the initial nodes, or else the default. */
function initialDriftOf({ world }: CheckedRun): number {
  const meshes = [...world.hosts.values()].map(({ options }) => firstFactsOf(options));
  const drifts = meshes.map(({ configuration }) => configuration.maxClockDrift);
  return drifts.length === 0 ? 0.01 : Math.min(...drifts);
}

export function modelOf(sim: Sim): MeshModel {
  return checksOf(sim).model;
}

/** Returns counts of the disruptions so far, by kind, such as `{ 'messages lost': 12, … }`. */
export function effectsOf(sim: Sim): Readonly<Record<string, number>> {
  const { effects, world } = modelOf(sim);
  return sumEffects([world.effects.counts, effects.counts]);
}

/**
 * Checks for leaks. The run fails if any peer still has a lock, a lock request, or a leftover timer
 * or connection.
 *
 * First wait until all faults are over and all calls have returned. Then give the mesh time to
 * clean up: two lease periods plus 2 s with fixed voters, or 2 minutes with `discovery`.
 */
export function checkAtRest(sim: Sim): void {
  for (const notify of modelOf(sim).rested) notify();
}

/** Permits split brain for the next `ms` milliseconds. A later call replaces the period. */
export function allowTwoMeshes(sim: Sim, ms: number): void {
  checksOf(sim).splitBrainUntilMs = sim.now + ms;
}

function checksOf(sim: Sim): RunChecks {
  const checks = checksOfRun.get(runStateOf(sim));
  if (checks !== undefined) return checks;
  throw new Error('This run has no mesh model. Use runSim from with-rules.ts, with checks enabled');
}
