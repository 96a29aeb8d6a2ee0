/** Sequences of lock commands, for model-based tests of peers or of code that is built on them. */

import type { Arbitrary } from 'fast-check';
import * as fc from 'fast-check';
import type { Lock, LockMode } from '../../peer/api/lock.ts';
import { knownOptions, numberOf, refuse } from '../refusals.ts';
import type { Sim } from '../scenario/sim.ts';
import { requireFastCheck } from './fast-check-version.ts';
import { type LockCommand, type LockSubject, Player, peers } from './lock-player.ts';

/** Options of {@link lockCommands}. */
export interface LockCommandsOptions {
  /**
   * The maximum number of commands in a sequence.
   *
   * @default 30
   */
  readonly length?: number | undefined;
  /**
   * The lock names to use. Fewer names cause more conflicts.
   *
   * @default x, y
   */
  readonly names?: readonly string[] | undefined;
  /**
   * How many nodes the simulation has, all of them voters.
   *
   * @default 3
   */
  readonly nodes?: number | undefined;
  /**
   * Whether to include commands that steal. The peers then need `allowSteal`.
   *
   * @default false
   */
  readonly steals?: boolean | undefined;
}

const act = 'draw commands';

/**
 * Returns a fast-check arbitrary of command sequences: `fc.asyncProperty(lockCommands(), …)`.
 * fast-check shrinks a sequence that fails.
 *
 * @throws `TypeError` for invalid options
 * @example
 * ```ts
 * import * as fc from 'fast-check';
 * import { runSim } from 'lockmesh/sim';
 * import { lockCommands } from 'lockmesh/sim/fast-check';
 *
 * const property = fc.asyncProperty(lockCommands({ length: 10 }), async (script) => {
 *   await runSim({ nodes: 3 }, (sim) => script.run(sim));
 * });
 * await fc.assert(property, { numRuns: 5 });
 * ```
 */
export function lockCommands(options: LockCommandsOptions = {}): Arbitrary<LockScript> {
  requireFastCheck(fc.__version);
  knownOptions(act, options, ['length', 'names', 'nodes', 'steals']);
  const { length = 30, names = ['x', 'y'], nodes = 3, steals = false } = options;
  numberOf(act, length, { what: 'length', least: 1, most: 10_000, whole: true });
  numberOf(act, nodes, { what: 'nodes', least: 1, most: 32, whole: true });
  if (!Array.isArray(names) || names.length === 0) {
    return refuse(act, 'names must be a non-empty list', names);
  }
  if (typeof steals !== 'boolean') return refuse(act, 'steals must be true or false', steals);
  const node = fc.nat(nodes - 1);
  const name = fc.constantFrom(...names);
  const mode = fc.constantFrom<LockMode>('exclusive', 'exclusive', 'shared');
  const command: Arbitrary<LockCommand> = fc.oneof(
    // Shrinking may replace a command with a simpler kind that fails too.
    { withCrossShrink: true },
    { weight: 12, arbitrary: fc.record({ do: fc.constant('acquire' as const), node, name, mode }) },
    {
      weight: 3,
      arbitrary: fc.record({
        do: fc.constant('acquire-any' as const),
        node,
        names: fc.shuffledSubarray([...names], { minLength: Math.min(2, names.length) }),
        mode,
      }),
    },
    ...(steals
      ? [{ weight: 3, arbitrary: fc.record({ do: fc.constant('steal' as const), node, name }) }]
      : []),
    { weight: 8, arbitrary: fc.record({ do: fc.constant('release' as const), which: fc.nat(9) }) },
    {
      weight: 3,
      arbitrary: fc.record({ do: fc.constant('downgrade' as const), which: fc.nat(9) }),
    },
    {
      weight: 2,
      arbitrary: fc.record({
        do: fc.constantFrom('crash' as const, 'restart' as const, 'isolate' as const),
        node,
      }),
    },
    { weight: 2, arbitrary: fc.constant({ do: 'heal' as const }) },
    {
      weight: 2,
      arbitrary: fc.record({ do: fc.constant('wait' as const), ms: fc.nat(60_000) }),
    },
  );
  return fc
    .array(command, { maxLength: length, size: 'max' })
    .map((commands) => new LockScript(commands));
}

/** A sequence of commands. */
export class LockScript {
  /** The commands, in the order in which they run. */
  readonly commands: readonly LockCommand[];

  /** @internal */
  constructor(commands: readonly LockCommand[]) {
    this.commands = commands;
  }

  /**
   * Runs the commands in order, and checks each result against a model of locks. Use a new
   * simulation for each script.
   *
   * @param subject the lock implementation to test; by default, the peers
   * @throws {Error} at the first result that the model does not allow
   */
  async run<Held = Lock>(sim: Sim, subject?: LockSubject<Held>): Promise<void> {
    const player = subject === undefined ? new Player(sim, peers) : new Player(sim, subject);
    for (const [index, command] of this.commands.entries()) await player.play(command, index);
  }

  /** What fast-check prints. */
  toString(): string {
    return JSON.stringify(this.commands);
  }
}
