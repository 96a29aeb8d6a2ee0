/**
 * Visits every state of a scope, breadth first, so that the path to a violation is short.
 */

import { InvariantError } from '../../../src/protocol/index.ts';
import { type Action, actionsOf, isWithin } from './actions.ts';
import { nameOf, Violation } from './callers.ts';
import { Cores } from './cores.ts';
import { isReached } from './goals.ts';
import { checkLiveness } from './liveness.ts';
import { Mesh } from './mesh.ts';
import { Reduction } from './reduction.ts';
import type { Scope } from './scope.ts';
import { StateTable } from './state-table.ts';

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

export interface Result {
  readonly states: number;
  /** `null` if the search was complete, reached its goals and found no violation. */
  readonly failure: string | null;
  /** The steps to a violation, one line each. */
  readonly path: readonly string[];
}

export function search(scope: Scope, options: SearchOptions = {}): Result {
  const { cores = new Cores(), statesMax = Number.POSITIVE_INFINITY, isReduced = true } = options;
  const mesh = new Mesh(scope, cores);
  const all = actionsOf(mesh);
  const actions = all.filter((action) => isWithin(scope.islands, action));
  const reduction = new Reduction(mesh);
  const { words } = mesh.state;
  const table = new StateTable(words.length);
  const missed = new Set(scope.goals);
  const end = (failure: string | null, path: readonly string[] = []): Result => ({
    states: table.size,
    failure,
    path,
  });

  // The state that the search is in, and the action that it is trying there.
  let index = 0;
  let trying: Action | undefined;
  const isVisible = (action: Action): boolean => {
    const before = mesh.callers.visibleChanges;
    trying = action;
    action.take();
    table.read(index, words);
    return mesh.callers.visibleChanges !== before;
  };

  const prelude: string[] = [];

  try {
    for (trying of preludeOf(scope, all)) {
      trying.take();
      prelude.push(trying.name);
    }
    table.add(words, 0, 0);
    for (; index < table.size; index += 1) {
      if (table.size > statesMax) return end(`incomplete: more than ${statesMax} states`);
      table.read(index, words);
      for (const goal of missed) if (isReached(mesh, goal)) missed.delete(goal);
      const possible = actions.filter((action) => action.isPossible());
      for (trying of isReduced ? reduction.choose(possible, isVisible) : possible) {
        trying.take();
        table.add(words, index, actions.indexOf(trying));
        table.read(index, words);
      }
      trying = undefined;
      const isAtRest = !possible.some(({ isDue }) => isDue);
      options.visit?.(mesh, isAtRest);
      if (isAtRest) checkLiveness(mesh);
    }
  } catch (error) {
    if (!isViolation(error)) throw error;
    const path = table.size > 0 ? table.actionsTo(index) : [];
    const taken = [...path.map((action) => actions[action]), trying];
    const names = [...prelude, ...taken.flatMap((action) => action?.name ?? [])];
    return end(error.message, describePath(new Mesh(scope, cores), names));
  }
  return end(missed.size > 0 ? `goals not reached: ${[...missed].join(', ')}` : null);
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

function findPossible(actions: readonly Action[], name: string): Action {
  const possible = actions.filter((action) => action.isPossible());
  const found = possible.find((action) => action.name === name);
  if (found !== undefined) return found;
  const names = possible.map((action) => action.name).join(', ');
  throw new RangeError(`Cannot take the action "${name}". These are possible: ${names}`);
}

function isViolation(error: unknown): error is Error {
  return error instanceof Violation || error instanceof InvariantError;
}
