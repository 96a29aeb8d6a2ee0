/** Searches one bootstrap scope. */

import {
  findPossible,
  isViolation,
  type Model,
  type Result,
  type Step,
  traverse,
} from '../traverse.ts';
import { actionsOf } from './actions.ts';
import type { Code } from './discoveries.ts';
import type { BootstrapScope } from './scope.ts';
import { World } from './world.ts';

export function searchBootstrap(scope: BootstrapScope, code: Code, statesMax: number): Result {
  const world = new World(scope, code);
  const actions = actionsOf(world);
  const active = world.peers.filter((peer) => peer.isActive);
  // Without a rival, a path ends when the new mesh opens.
  const isOver = (): boolean => active.every((peer) => peer.isVoter && peer.has('meshesCreated'));
  const model: Model<Step> = {
    words: world.state.words,
    actions,
    prelude: stepsNamed(scope.prelude?.split(/,\s*/) ?? [], actions),
    choose: (possible) => (!scope.continuesAfterOpening && isOver() ? [] : possible),
    missedGoals: () => scope.goals.filter((goal) => !world.reached.has(goal)),
    describePath: (names) => describePath(new World(scope, code), names),
  };
  return traverse(model, statesMax);
}

function* stepsNamed(names: readonly string[], actions: readonly Step[]): Iterable<Step> {
  for (const name of names) yield findPossible(actions, name);
}

/** Replays the path to a violation. Each line has an action, and the outputs that it caused. */
function describePath(world: World, names: readonly string[]): readonly string[] {
  const lines: string[] = [];
  for (const action of stepsNamed(names, actionsOf(world))) {
    let line = action.name.padEnd(16);
    world.onOutput = ({ id }, output) => {
      line += ` [${id}: ${output.type === 'ask' ? `ask ${output.address}` : output.type}]`;
    };
    try {
      action.take();
    } catch (error) {
      if (!isViolation(error)) throw error;
    }
    lines.push(line.trimEnd());
  }
  return lines;
}
