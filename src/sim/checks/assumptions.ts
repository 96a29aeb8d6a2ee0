/**
 * Runs all checkers during a simulation. A violation is reported only if the assumptions of the
 * violated guarantee still hold under the run's faults.
 */

import { MeshModel } from '../../../test/support/mesh-model/mesh-model.ts';
import type { Violation } from '../../../test/support/rule-checks/checker.ts';
import { type StartChecks, startCheckers } from '../../../test/support/rule-checks/checkers.ts';
import { watchDeadlockProgress } from '../../../test/support/rule-checks/deadlock-progress.ts';
import type { MeshOptions } from '../../protocol/model/configuration.ts';
import type { Fault, FaultStep, PlanMesh } from '../faults/fault.ts';
import { nonPartitioningKinds } from '../faults/fault-catalogue.ts';
import type { Host } from '../world/host.ts';
import type { World } from '../world/world.ts';

/** The checks that assume bounded clock drift (protocol section 1). */
const timedChecks: ReadonlySet<string> = new Set([
  'circles',
  'exclusion',
  'one-mesh',
  'records',
  'survival',
  'told-first',
]);

/** The checks that assume either state files or bounded clock skew. */
const fencedChecks: ReadonlySet<string> = new Set(['tokens']);

/** The checks that rely on the discovery assumption (section 13). */
const oneMeshChecks: readonly string[] = ['exclusion', 'one-mesh', 'tokens', 'told-first'];

interface CheckRunnerSetup {
  readonly world: World;
  readonly mesh: PlanMesh;
  /** The scheduled faults. */
  readonly steps: readonly FaultStep[];
  readonly maxClockDrift: number;
  readonly moreChecks: StartChecks | undefined;
  /** Returns whether a fault is active or began recently. */
  isFaulty(): boolean;
  onViolation(violation: Violation): void;
}

export class CheckRunner {
  readonly #setup: CheckRunnerSetup;
  readonly model: MeshModel;
  readonly #faults: Fault[];
  /** The weakest options that any peer has used, which determine whether the assumptions hold. */
  #weakest: Pick<CheckRunnerSetup, 'maxClockDrift' | 'mesh'>;
  #hasFrozenClock = false;
  #splitBrainUntilMs = 0;

  constructor(setup: CheckRunnerSetup) {
    const { world, steps } = setup;
    this.#setup = setup;
    this.#weakest = setup;
    this.#faults = steps.map(({ act }) => act);
    const model = new MeshModel(world);
    const onViolation = (violation: Violation): void => {
      if (this.#isGuaranteed(violation.check)) setup.onViolation(violation);
    };
    this.model = model;
    startCheckers(model, onViolation);
    setup.moreChecks?.(model, onViolation);
    watchDeadlockProgress({ ...setup, onViolation }, model);
  }

  /** Records a fault that the scenario has injected. */
  note(act: Fault): void {
    this.#faults.push(act);
  }

  /** Records the options with which a host restarts. */
  noteOptions({ disk, id }: Host, { leaseMs, maxClockDrift, voters }: MeshOptions): void {
    const { mesh } = this.#weakest;
    const hasDisk = mesh.hasDisk && (disk !== null || voters.every((voter) => voter !== id));
    this.#weakest = {
      maxClockDrift: Math.min(maxClockDrift, this.#weakest.maxClockDrift),
      mesh: { ...mesh, hasDisk, leaseMs: Math.min(leaseMs, mesh.leaseMs) },
    };
  }

  /** Records that a clock was frozen, which disables the checks in `timedChecks`. */
  noteFrozen(): void {
    this.#hasFrozenClock = true;
  }

  allowTwoMeshes(untilMs: number): void {
    this.#splitBrainUntilMs = untilMs;
  }

  checkAtRest(): void {
    for (const notify of this.model.rested) notify();
  }

  onDeath(host: Host): void {
    this.model.onDeath(host);
  }

  #isGuaranteed(check: string): boolean {
    const allowsSplitBrain = this.#setup.world.nowMs < this.#splitBrainUntilMs;
    if (allowsSplitBrain && oneMeshChecks.includes(check)) return false;
    const isTimed = timedChecks.has(check);
    if (!isTimed && !fencedChecks.has(check)) return true;
    const { mesh, maxClockDrift } = this.#weakest;
    const { isExclusive, isFenced } = assumptionsOf(mesh, this.#faults, maxClockDrift);
    return isTimed ? isExclusive && !this.#hasFrozenClock : isFenced;
  }
}

interface Assumptions {
  /** Whether clock drift is within its bound, and each id runs in only one process. */
  readonly isExclusive: boolean;
  /** Whether tokens must increase: no voter forgets its tokens, or clock skew is bounded. */
  readonly isFenced: boolean;
}

function assumptionsOf(
  mesh: PlanMesh,
  faults: readonly Fault[],
  maxClockDrift: number,
): Assumptions {
  const kinds = faults.map((fault) => fault.do);
  const hasUniqueIds =
    !kinds.includes('duplicate') || kinds.every((kind) => nonPartitioningKinds.has(kind));
  // Simulated clocks always drift slightly, and that alone must not disable the checks.
  const bound = kinds.includes('drift') ? maxClockDrift : Math.max(maxClockDrift, 0.01);
  const isExclusive =
    hasUniqueIds && rateRatio(mesh, faults) >= 1 - bound && areSuspensionsDetectable(faults);
  const keepsStateFiles = mesh.hasDisk && !faults.some(wipes);
  return {
    isExclusive,
    isFenced: hasUniqueIds && (keepsStateFiles || wallClocksAgree(mesh, faults)),
  };
}

function wipes(fault: Fault): boolean {
  return fault.do === 'crash' && fault.disk === 'wiped';
}

/**
 * Returns whether every suspension can be detected. A peer detects a suspension from its wall clock
 * (rule 6.7), which does not work if that clock is also set back.
 */
function areSuspensionsDetectable(faults: readonly Fault[]): boolean {
  const isSetBack = faults.some((fault) => {
    return fault.do === 'strobe' || (fault.do === 'jump' && fault.ms < 0);
  });
  return !isSetBack || !faults.some((fault) => fault.do === 'suspend');
}

/** Returns the rate of the slowest clock divided by the rate of the fastest. */
function rateRatio(mesh: PlanMesh, faults: readonly Fault[]): number {
  const rates = mesh.clocks.map(({ driftPpm }) => driftPpm);
  for (const fault of faults) if (fault.do === 'drift') rates.push(fault.ppm);
  const fastest = 1 + Math.max(0, ...rates) / 1_000_000;
  const slowest = 1 + Math.min(0, ...rates) / 1_000_000;
  return slowest / fastest;
}

/** Returns whether wall clocks stay within a lease of each other and are never set back. */
function wallClocksAgree(mesh: PlanMesh, faults: readonly Fault[]): boolean {
  const least = mesh.clocks.map(({ offsetMs }) => offsetMs);
  const most = [...least];
  for (const fault of faults) {
    if (fault.do === 'strobe') return false;
    if (fault.do !== 'jump') continue;
    if (fault.ms < 0) return false;
    most[fault.host] = (most[fault.host] ?? 0) + fault.ms;
  }
  return Math.max(...most) - Math.min(...least) < mesh.leaseMs;
}
