/** Tracks the goals that a scenario declares. At least one seed must reach each goal. */

export class GoalTracker {
  readonly #reached = new Map<string, boolean>();

  /** Declares a goal, and records whether it was reached. A reached goal stays reached. */
  note(goal: string, isReached: boolean): void {
    this.#reached.set(goal, isReached || this.#reached.get(goal) === true);
  }

  /** Adds the goals that another run has declared and reached. */
  merge(other: GoalTracker): void {
    for (const [goal, isReached] of other.#reached) this.note(goal, isReached);
  }

  /** The reached goals, sorted. */
  get reached(): readonly string[] {
    return this.#goals(true);
  }

  /** The declared goals that were not reached, sorted. */
  get missed(): readonly string[] {
    return this.#goals(false);
  }

  #goals(isReached: boolean): readonly string[] {
    return [...this.#reached]
      .filter(([, reached]) => reached === isReached)
      .map(([goal]) => goal)
      .sort();
  }
}
