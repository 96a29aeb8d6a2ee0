/** Validates a plan. Each error names the invalid field and its valid values. */

import type { PlanMesh } from '../faults/fault.ts';
import {
  checked,
  flag,
  InvalidValue,
  nullable,
  oneOf,
  optional,
  type Reader,
  record,
  reject,
} from '../trace/readers.ts';
import { hostsMax } from '../world/host.ts';
import { delayUsMax, latencyKeys } from '../world/latency.ts';
import { pointNames } from '../world/point.ts';
import { type Act, type Plan, type PlanStep, planVersion } from './plan.ts';

/** Maximum number of voters that a peer accepts. */
export const votersMax = 32;

/** One day. */
const timeMaxMs = 86_400_000;

const stepsMax = 10_000;

/**
 * Validates `value`, such as the result of `JSON.parse`, and returns it as a plan.
 *
 * @throws `TypeError` for an invalid field, with its name, its value and what was expected
 * @deprecated Write the faults in the scenario, or use `swarm()`.
 */
export function parsePlan(value: unknown): Plan {
  try {
    return planOf(value);
  } catch (error) {
    if (!(error instanceof InvalidValue)) throw error;
    throw new TypeError(`Cannot read plan: ${error.message}`);
  }
}

function planOf(value: unknown): Plan {
  const plan = objectOf(value, 'plan', ['version', 'seed', 'mesh', 'healAtMs', 'steps']);
  const { version } = plan;
  if (version !== planVersion) {
    reject('version', `${planVersion} (the only version that this release supports)`, version);
  }
  const seed = whole(0, Number.MAX_SAFE_INTEGER)(plan.seed, 'seed');
  const mesh = meshOf(record(plan.mesh, 'mesh'));
  const healAtMs = ms(plan.healAtMs, 'healAtMs');
  const list = anyList(plan.steps, 'steps');
  if (list.length > stepsMax) reject('steps', `a list of at most ${stepsMax} steps`, list.length);
  const step = stepReader(mesh.clocks.length);
  const steps = list.map((each, at) => step(each, `steps[${at}]`));
  return { version, seed, mesh, healAtMs, steps };
}

function meshOf(given: Partial<Record<keyof PlanMesh, unknown>>): PlanMesh {
  // The bounds of other fields depend on these three.
  const voters = whole(1, votersMax)(given.voters, 'mesh.voters');
  const leaseMs = whole(100, 3_600_000)(given.leaseMs, 'mesh.leaseMs');
  const odd = checked<number>(`an odd number from 1 to ${voters}`, (count) => {
    return isWhole(count, 1, voters) && count % 2 === 1;
  });
  const replicas = optional(odd)(given.replicas, 'mesh.replicas') ?? voters;
  // Replay tokens depend on the order of these fields.
  const mesh = exactly<PlanMesh>({
    voters: () => voters,
    members: whole(0, hostsMax - voters),
    quorum: whole(Math.floor(replicas / 2) + 1, replicas),
    leaseMs: () => leaseMs,
    prepareTimeoutMs: whole(10, Math.ceil(leaseMs / 2) - 1),
    hasDisk: flag,
    isWarm: flag,
    latency: tagged('kind', latencyFields),
    clocks: (list, path) => anyList(list, path).map((each, at) => clock(each, `${path}[${at}]`)),
    replicas: () => (replicas < voters ? replicas : undefined),
    deadlockProbeMs: optional(whole(1, timeMaxMs)),
    limits: exactly({ endingsMax: max, idleResourcesMax: max, lookAhead: max, waitersMax: max }),
  })(given, 'mesh');
  const hostCount = voters + mesh.members;
  if (mesh.clocks.length === hostCount) return mesh;
  return reject(
    'mesh.clocks',
    `a list with one clock per host (${hostCount} in total)`,
    mesh.clocks.length,
  );
}

function stepReader(hostCount: number): Reader<PlanStep> {
  const host = nullable(whole(0, hostCount - 1));
  const atPoint = exactly({ point: oneOf(...pointNames), host, nth: whole(1, 1_000_000) });
  const atTime = exactly({ atMs: ms });
  return exactly({
    when: (value, path) => ('atMs' in Object(value) ? atTime : atPoint)(value, path),
    act: tagged('do', actFields(hostCount)),
  });
}

type Fields = Readonly<Record<string, Reader<unknown>>>;

/** For each member of a union, a reader for each of its fields. */
type Tables<Union extends Record<Tag, string>, Tag extends string> = {
  readonly [Member in Union as Member[Tag]]: Record<
    Exclude<keyof Member, Tag | 'isRequest'>,
    Reader<unknown>
  >;
};

const ms = whole(0, timeMaxMs);
const signedMs = whole(-timeMaxMs, timeMaxMs);
const us = whole(0, delayUsMax);
const max = whole(1, 1_000_000_000);
const clock = exactly({ offsetMs: signedMs, driftPpm: whole(-500_000, 500_000) });
const anyList = checked<readonly unknown[]>('a list', Array.isArray);
const name = checked('a name, or null', (value) => value === null || isName(value));
const names = checked('a list of distinct names', (list) => isSet(list, isName) && list.length > 0);
const pair = checked('two times in milliseconds', (list) => {
  return Array.isArray(list) && list.length === 2 && list.every((at) => isWhole(at, 0, timeMaxMs));
});

const patiences = [
  'wait',
  'try',
  'any',
  'try any',
  'polite',
  'share',
  'steal',
  'lead',
  'resign',
  'always',
  'observe',
  'nest',
  'nest unsaid',
  'nest and share',
  'nest and let go',
] as const;

export function actFields(hostCount: number): Tables<Act, 'do'> {
  const isHost = (value: unknown): boolean => isWhole(value, 0, hostCount - 1);
  const range = `0 to ${hostCount - 1}`;
  const host = checked(`a host index from ${range}`, isHost);
  const order = checked(`a list of distinct host indices from ${range}`, (list) =>
    isSet(list, isHost),
  );
  return {
    acquire: {
      host,
      names,
      mode: word(['exclusive', 'shared']),
      patience: word(patiences),
      holdMs: ms,
      timeoutMs: ms,
      giveUpMs: ms,
      maxHoldMs: ms,
      lingerMs: ms,
    },
    crash: {
      host,
      network: word(['reset', 'reset, tail lost', 'silent']),
      disk: word(['last write kept', 'last write lost', 'wiped']),
      forMs: ms,
    },
    stop: { host, drainMs: ms, forMs: ms },
    pause: { host, forMs: ms },
    suspend: { host, forMs: ms },
    slow: { host, turnUs: whole(0, 1_000_000), forMs: ms },
    jump: { host, ms: signedMs },
    strobe: { host, ms: signedMs, everyMs: ms, forMs: ms },
    drift: { host, ppm: whole(-500_000, 500_000) },
    hold: { from: host, to: host, forMs: ms },
    reset: { a: host, b: host, toldMs: pair },
    'half-open': { a: host, b: host, told: word(['none', 'a', 'b']) },
    storm: { host },
    refuse: { a: host, b: host, forMs: ms },
    lag: { from: host, to: host, factor: whole(1, 1_000_000), extraMs: ms, forMs: ms },
    hostile: {
      from: host,
      to: host,
      mishap: word([
        'lost',
        'repeated',
        'reordered',
        'corrupted',
        'truncated',
        'oversized',
        'replayed',
      ]),
      ppm: whole(0, 1_000_000),
      forMs: ms,
    },
    partition: {
      shape: word(['halves', 'isolate', 'minority', 'bridge', 'ring', 'one-way', 'swizzle']),
      order,
      breaks: flag,
      periodMs: ms,
      forMs: ms,
    },
    duplicate: { host, forMs: ms },
    join: { leaves: word(['close', 'crash']), forMs: ms },
    misfit: { forMs: ms },
    disk: { host, extraMs: ms, fails: flag, forMs: ms },
    look: { host, name },
  };
}

const latencyFields = Object.fromEntries(
  Object.entries(latencyKeys).map(([kind, keys]) => [
    kind,
    Object.fromEntries(keys.map((key) => [key, us])),
  ]),
);

function whole(least: number, most: number): Reader<number> {
  return checked(`an integer from ${least} to ${most}`, (value) => isWhole(value, least, most));
}

function word(words: readonly unknown[]): Reader<unknown> {
  return checked(words.map((each) => `'${each}'`).join(' or '), (value) => words.includes(value));
}

/** Returns a reader for an object that may have only these fields. Omits `undefined` values. */
function exactly<Value>(fields: Fields): Reader<Value> {
  return (value, path) => {
    const given = objectOf(value, path, Object.keys(fields));
    const read = Object.entries(fields).map(([key, of]) => [key, of(given[key], `${path}.${key}`)]);
    return Object.fromEntries(read.filter(([, each]) => each !== undefined));
  };
}

/** Returns a reader for a tagged union, in which the field `tag` determines the other fields. */
function tagged(tag: string, tables: Readonly<Record<string, Fields>>): Reader<unknown> {
  return (value, path) => {
    const kind = oneOf(...Object.keys(tables))(record(value, path)[tag], `${path}.${tag}`);
    return exactly({ [tag]: () => kind, ...tables[kind] })(value, path);
  };
}

export function isWhole(value: unknown, least: number, most: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= least && value <= most;
}

function isName(value: unknown): boolean {
  return typeof value === 'string' && value.length > 0 && value.length <= 256;
}

function isSet(list: unknown, isItem: (item: unknown) => boolean): list is readonly unknown[] {
  return Array.isArray(list) && list.every(isItem) && new Set(list).size === list.length;
}

/** Returns a copy of an object's own fields. Throws if any of them is not in `keys`. */
function objectOf<Key extends string>(
  value: unknown,
  path: string,
  keys: readonly Key[],
): Partial<Record<Key, unknown>> {
  const given: object = record(value, path);
  const other = Object.keys(given).find((key) => keys.every((known) => known !== key));
  if (other === undefined) return { ...given };
  throw new InvalidValue(`unknown field "${other}" in ${path}. Valid fields: ${keys.join(', ')}`);
}
