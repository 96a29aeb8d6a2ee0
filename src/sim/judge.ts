/**
 * Judges what the library promises, in a run in which its author may do anything: promises are held
 * only as long as what they need is left in place.
 */

import { assumptionsOf } from './assumptions.ts';
import type { Checker, Violation } from './checker.ts';
import { Books } from './checks/books.ts';
import { createCheckers } from './checks/checkers.ts';
import { watchCircles } from './checks/circles.ts';
import type { FaultStep } from './fault-steps.ts';
import { Goals } from './goals.ts';
import type { Host } from './host.ts';
import type { Fault, PlanMesh } from './plan.ts';
import type { World } from './world.ts';

/** Checks of promises that need clocks of which the rates agree (protocol.md, section 1). */
const timedChecks: ReadonlySet<string> = new Set(['circles', 'exclusion', 'told-first']);

/** Those that need memory, or wall clocks that agree. */
const fencedChecks: ReadonlySet<string> = new Set(['tokens']);

export interface JudgeSetup {
  readonly world: World;
  readonly mesh: PlanMesh;
  /** What goes wrong by itself. */
  readonly steps: readonly FaultStep[];
  readonly maxClockDrift: number;
  /** Whether a fault is active, or was a moment ago. */
  isFaulty(): boolean;
  onViolation(violation: Violation): void;
}

export class Judge {
  readonly #setup: JudgeSetup;
  readonly #checkers: readonly Checker[];
  readonly #goals: Goals;
  readonly #made: Fault[];
  #isTimeless = false;

  constructor(setup: JudgeSetup) {
    const { world, steps } = setup;
    this.#setup = setup;
    this.#made = steps.map(({ act }) => act);
    const books = new Books(world);
    const onViolation = (violation: Violation): void => {
      if (this.#isPromised(violation.check)) setup.onViolation(violation);
    };
    this.#checkers = createCheckers(
      { world, isExclusive: true, isFenced: true, onViolation },
      books,
    );
    watchCircles({ ...setup, onViolation }, books);
    this.#goals = new Goals(world, books);
    for (const each of [...this.#checkers, this.#goals]) world.watch(each);
  }

  /** Goals of the library's own campaigns that this run has reached. */
  get witnessed(): readonly string[] {
    return this.#goals.witnessed();
  }

  /** The author makes something go wrong. */
  note(act: Fault): void {
    this.#made.push(act);
  }

  /** A clock is not one any more. */
  noteFrozen(): void {
    this.#isTimeless = true;
  }

  checkAtRest(): void {
    for (const checker of this.#checkers) checker.atRest?.();
  }

  onDeath(host: Host): void {
    for (const checker of this.#checkers) checker.onDeath?.(host);
  }

  #isPromised(check: string): boolean {
    const isTimed = timedChecks.has(check);
    if (!isTimed && !fencedChecks.has(check)) return true;
    const { mesh, maxClockDrift } = this.#setup;
    const { isExclusive, isFenced } = assumptionsOf(mesh, this.#made, maxClockDrift);
    return isTimed ? isExclusive && !this.#isTimeless : isFenced;
  }
}
