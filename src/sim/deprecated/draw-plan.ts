/** Generates the random plans that `simPlan` returns. */

import { type DesiredMesh, drawMesh } from '../faults/draw-mesh.ts';
import type { FaultKind, PlanMesh } from '../faults/fault.ts';
import {
  aimed,
  partitions,
  priorities,
  type Strategy,
  slowLinks,
  stalls,
  uniform,
} from '../faults/strategies.ts';
import { drawFaultSteps, swarm } from '../faults/swarm.ts';
import { hostsMax } from '../world/host.ts';
import { Stream } from '../world/random.ts';
import { actFields, isWhole, votersMax } from './parse-plan.ts';
import { type Act, type Operation, type Plan, type PlanStep, planVersion } from './plan.ts';

/** A strategy for choosing when and where faults occur. */
export type StrategyName =
  | 'calm'
  | 'uniform'
  | 'aimed'
  | 'priorities'
  | 'slow-links'
  | 'partitions'
  | 'openings';

const strategies: Readonly<Record<StrategyName, Strategy | null>> = {
  calm: null,
  uniform,
  aimed,
  priorities,
  'slow-links': slowLinks,
  partitions,
  openings: stalls,
};

/** Options for `simPlan`. Omitted options are chosen at random, based on the seed. */
export interface DrawOptions extends DesiredMesh {
  /**
   * The kinds of faults to allow. An empty array disables faults.
   *
   * @default the same kinds as `swarm()`
   */
  readonly faults?: readonly FaultKind[] | undefined;
  /**
   * Whether the plan includes lock requests.
   *
   * @default true
   */
  readonly hasClients?: boolean | undefined;
  /**
   * The strategy for choosing when and where faults occur.
   *
   * @default chosen at random
   */
  readonly strategy?: StrategyName | undefined;
}

/** @throws `TypeError` that names the invalid option, its value and the expected value */
function requireDrawOptions(options: unknown): asserts options is DrawOptions {
  if (typeof options !== 'object' || options === null)
    throwInvalid('the options', 'an object', options);
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined) continue;
    const check = checks.find(([known]) => known === name);
    if (check === undefined) {
      const names = checks.map(([known]) => known).join(', ');
      throw planError(`unknown option ${show(name)}. Valid options: ${names}`);
    }
    const [, wanted, isValid] = check;
    if (isValid(value)) continue;
    if (name !== 'strategy') throwInvalid(name, wanted, value);
    throw planError(`unknown strategy ${show(value)}. Use ${wanted}`);
  }
}

type Check = readonly [name: string, wanted: string, isRight: (value: unknown) => boolean];

const isFlag = (value: unknown): boolean => typeof value === 'boolean';

/** Maximum number of members that fits within `hostsMax` for any number of voters. */
const membersMax = hostsMax - votersMax;

const checks: readonly Check[] = [
  ['faults', 'a list of fault kinds', (value) => Array.isArray(value) && value.every(isKind)],
  ['hasClients', 'true or false', isFlag],
  ['hasDisk', 'true or false', isFlag],
  ['leaseMs', 'an integer from 100 to 60000', (value) => isWhole(value, 100, 60_000)],
  ['members', `an integer from 0 to ${membersMax}`, (value) => isWhole(value, 0, membersMax)],
  ['strategy', `one of ${Object.keys(strategies).join(', ')}`, isStrategy],
  ['voters', `an integer from 1 to ${votersMax}`, (value) => isWhole(value, 1, votersMax)],
];

function isStrategy(value: unknown): boolean {
  return typeof value === 'string' && Object.hasOwn(strategies, value);
}

/** The actions in a plan that are not faults. */
const clientActions: ReadonlySet<string> = new Set<Act['do']>(['acquire', 'look']);

function isKind(value: unknown): boolean {
  return (
    typeof value === 'string' && !clientActions.has(value) && Object.hasOwn(actFields(1), value)
  );
}

function throwInvalid(what: string, wanted: string, value: unknown): never {
  throw planError(`${what} must be ${wanted}, received ${show(value)}`);
}

function planError(why: string): TypeError {
  return new TypeError(`Cannot generate plan: ${why}`);
}

function show(value: unknown): string {
  return JSON.stringify(value) ?? typeof value;
}

/** Length of the window in which a plan's steps begin, in lease periods. */
const windowLeases = 6;

/** @throws `TypeError` for invalid options */
export function drawPlan(seed: number, options: DrawOptions): Plan {
  requireDrawOptions(options);
  const { faults: kinds = swarm().kinds, hasClients = true, strategy: name } = options;
  const mesh = drawMesh(seed, options);
  const forMs = windowLeases * mesh.leaseMs;
  const strategy = name && strategies[name];
  const faults = strategy === null ? [] : drawFaultSteps({ forMs, kinds, strategy }, seed, mesh);
  const steps = [...(hasClients ? drawClaims(seed, mesh) : []), ...faults];
  return { version: planVersion, seed, mesh, healAtMs: forMs, steps };
}

function drawClaims(seed: number, { clocks, leaseMs }: PlanMesh): readonly PlanStep[] {
  const random = Stream.of(seed, 'plan/claims');
  return Array.from({ length: random.between(4, 20) }, () => {
    const act: Operation = {
      do: 'acquire',
      host: random.below(clocks.length),
      names: [random.pick(['x', 'x', 'y'])],
      mode: random.chance(0.3) ? 'shared' : 'exclusive',
      patience: random.chance(0.3) ? 'try' : 'wait',
      holdMs: random.below(leaseMs),
      timeoutMs: 0,
      giveUpMs: 0,
      maxHoldMs: 0,
      lingerMs: 0,
    };
    return { when: { atMs: random.below(windowLeases * leaseMs) }, act };
  });
}
