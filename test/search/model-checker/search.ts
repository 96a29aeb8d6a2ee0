/** Searches one scope of the protocol core. */

import { type Action, actionsOf, isWithin } from './actions.ts';
import { nameOf } from './callers.ts';
import { Cores } from './cores.ts';
import { isReached } from './goals.ts';
import { checkLiveness } from './liveness.ts';
import { Mesh } from './mesh.ts';
import { Reduction } from './reduction.ts';
import type { Scope } from './scope.ts';
import { findPossible, isViolation, type Model, type Result, traverse } from './traverse.ts';

export interface SearchOptions {
  /** What earlier searches learned about the core. It only saves time. */
  readonly cores?: Cores;
  /** The search fails if the scope has more states. A state takes about 100 bytes. */
  readonly statesMax?: number;
  /** If false, the search takes every order of steps that commute. */
  readonly isReduced?: boolean;
  /** Called in each state. */
  readonly visit?: (mesh: Mesh, isAtRest: boolean) => void;
}

export function search(scope: Scope, options: SearchOptions = {}): Result {
  const { cores = new Cores(), statesMax = Number.POSITIVE_INFINITY, isReduced = true } = options;
  const mesh = new Mesh(scope, cores);
  const all = actionsOf(mesh);
  const actions = all.filter((action) => isWithin(scope.islands, action));
  const reduction = new Reduction(mesh);
  const missed = new Set(scope.goals);
  const model: Model<Action> = {
    words: mesh.state.words,
    actions,
    prelude: preludeOf(scope, all),
    choose(possible, attempt) {
      if (!isReduced) return possible;
      return reduction.choose(possible, (action) => {
        const before = mesh.callers.visibleChanges;
        attempt(action);
        return mesh.callers.visibleChanges !== before;
      });
    },
    check(possible) {
      for (const goal of missed) if (isReached(mesh, goal)) missed.delete(goal);
      const isAtRest = !possible.some(({ isDue }) => isDue);
      options.visit?.(mesh, isAtRest);
      if (isAtRest) checkLiveness(mesh);
    },
    missedGoals: () => [...missed],
    describePath: (names) => describePath(new Mesh(scope, cores), names),
  };
  return traverse(model, statesMax);
}

/** The actions of the prelude. The caller takes each one before it asks for the next. */
function* preludeOf({ prelude }: Scope, actions: readonly Action[]): Iterable<Action> {
  for (const step of prelude) {
    const [, islands] = /^settle (.+)/.exec(step) ?? [];
    if (islands === undefined) {
      yield findPossible(actions, step);
      continue;
    }
    const arrivals = actions.filter((it) => it.sender !== undefined && it.isDue);
    const next = () => arrivals.find((it) => isWithin(islands, it) && it.isPossible());
    for (let action = next(); action !== undefined; action = next()) yield action;
  }
}

/** Replays the path to a violation. Each line has an action, and the claims that it changed. */
function describePath(mesh: Mesh, names: readonly string[]): readonly string[] {
  const { callers } = mesh;
  const actions = actionsOf(mesh);
  const statuses = (): string[] =>
    callers.claims.map((claim) => ` [${nameOf(claim)} ${callers.statusOf(claim)}]`);
  const lines: string[] = [];
  for (const name of names) {
    const action = findPossible(actions, name);
    const line = `${name.padEnd(12)} ${action.describe()}`;
    const before = statuses();
    try {
      action.take();
    } catch (error) {
      if (!isViolation(error)) throw error;
      return [...lines, line];
    }
    const changes = statuses().filter((status) => !before.includes(status));
    lines.push(line + changes.join(''));
  }
  return [...lines, 'then time passes without faults'];
}
