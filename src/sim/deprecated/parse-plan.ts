/** Validates a plan. An error names the field and its valid values. */

import type { PlanMesh, When } from '../faults/fault.ts';
import type { Latency } from '../world/latency.ts';
import { pointNames } from '../world/point.ts';
import { type Act, type Plan, type PlanStep, planVersion } from './plan.ts';

/** The most hosts of a plan or a simulation. */
export const hostsMax = 256;

/** The most voters that a peer accepts. */
export const votersMax = 32;

/** One day. */
const timeMaxMs = 86_400_000;

const delayUsMax = 60_000_000;
const stepsMax = 10_000;

/**
 * The plan that `value` is: plain data, as JSON has it.
 *
 * @throws `TypeError` naming the field, what it is and what it should be
 * @deprecated Write the faults in the scenario, or use `swarm()`.
 */
export function parsePlan(value: unknown): Plan {
  const plan = objectOf('plan', value, ['version', 'seed', 'mesh', 'healAtMs', 'steps']);
  const { version } = plan;
  if (version !== planVersion) {
    refuse('version', `${planVersion}, as this version of lockmesh runs plans`, version);
  }
  const seed = whole(0, Number.MAX_SAFE_INTEGER)('seed', plan.seed);
  const mesh = meshOf(plan.mesh);
  const healAtMs = ms('healAtMs', plan.healAtMs);
  const list = listOf('steps', plan.steps);
  if (list.length > stepsMax) refuse('steps', `at most ${stepsMax} steps`, list.length);
  const steps = list.map((step, at) => stepOf(`steps[${at}]`, step, mesh.clocks.length));
  return { version, seed, mesh, healAtMs, steps };
}

function meshOf(value: unknown): PlanMesh {
  const given = objectOf<keyof PlanMesh>('mesh', value);
  // The bounds of other fields depend on these three.
  const voters = whole(1, votersMax)('mesh.voters', given.voters);
  const leaseMs = whole(100, 3_600_000)('mesh.leaseMs', given.leaseMs);
  const odd = field<number>(`an odd number from 1 to ${voters}`, (count) => {
    return isWhole(count, 1, voters) && count % 2 === 1;
  });
  const replicas = given.replicas === undefined ? voters : odd('mesh.replicas', given.replicas);
  // Replay tokens depend on the order of these fields.
  const mesh = record<PlanMesh>({
    voters: () => voters,
    members: whole(0, hostsMax - voters),
    quorum: whole(Math.floor(replicas / 2) + 1, replicas),
    leaseMs: () => leaseMs,
    prepareTimeoutMs: whole(10, Math.ceil(leaseMs / 2) - 1),
    hasDisk: flag,
    isWarm: flag,
    latency: tagged('kind', latencyFields),
    clocks: (path, list) => listOf(path, list).map((each, at) => clock(`${path}[${at}]`, each)),
    replicas: () => (replicas < voters ? replicas : undefined),
    deadlockProbeMs: (path, time) => (time === undefined ? time : whole(1, timeMaxMs)(path, time)),
    limits: record({ endingsMax: max, idleResourcesMax: max, lookAhead: max, waitersMax: max }),
  })('mesh', value);
  const hostCount = voters + mesh.members;
  if (mesh.clocks.length === hostCount) return mesh;
  return refuse('mesh.clocks', `one for each of ${hostCount} hosts`, mesh.clocks.length);
}

function stepOf(path: string, value: unknown, hostCount: number): PlanStep {
  const step = objectOf(path, value, ['when', 'act']);
  const act = tagged<Act>('do', actFields(hostCount))(`${path}.act`, step.act);
  const atPoint = {
    point: oneOf(pointNames),
    host: (at: string, host: unknown) => (host === null ? host : whole(0, hostCount - 1)(at, host)),
    nth: whole(1, 1_000_000),
  };
  const fields = 'atMs' in Object(step.when) ? { atMs: ms } : atPoint;
  return { when: record<When>(fields)(`${path}.when`, step.when), act };
}

/** Returns the value at a path of the plan, or refuses it. */
type Field<Value = unknown> = (path: string, value: unknown) => Value;

type Fields = Readonly<Record<string, Field>>;

/** For each member of a union, a reader for each of its fields. */
type Tables<Union extends Record<Tag, string>, Tag extends string> = {
  readonly [Member in Union as Member[Tag]]: Record<Exclude<keyof Member, Tag>, Field>;
};

const ms = whole(0, timeMaxMs);
const signedMs = whole(-timeMaxMs, timeMaxMs);
const us = whole(0, delayUsMax);
const max = whole(1, 1_000_000_000);
const clock = record({ offsetMs: signedMs, driftPpm: whole(-500_000, 500_000) });
const flag = field('true or false', (value) => typeof value === 'boolean');
const name = field('a name, or null', (value) => value === null || isName(value));
const names = field('a list of distinct names', (list) => isSet(list, isName) && list.length > 0);
const pair = field('two times in milliseconds', (list) => {
  return Array.isArray(list) && list.length === 2 && list.every((at) => isWhole(at, 0, timeMaxMs));
});

const patiences = [
  ...(['wait', 'try', 'any', 'try any', 'polite', 'share', 'steal'] as const),
  ...(['lead', 'resign', 'always', 'observe'] as const),
  ...(['nest', 'nest unsaid', 'nest and share', 'nest and let go'] as const),
] as const;

export function actFields(hostCount: number): Tables<Act, 'do'> {
  const isHost = (value: unknown): boolean => isWhole(value, 0, hostCount - 1);
  const range = `0 to ${hostCount - 1}`;
  const host = field(`the index of a host, ${range}`, isHost);
  const order = field(`distinct indices of hosts, ${range}`, (list) => isSet(list, isHost));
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

const latencyFields: Tables<Latency, 'kind'> = {
  constant: { us },
  uniform: { leastUs: us, mostUs: us },
  exponential: { leastUs: us, meanUs: us },
  'log-normal': { medianUs: us },
  bimodal: { usualUs: us, rareUs: us },
};

/** Unlike a plan, the option `network` may have further fields. */
export function isLatency(value: unknown): value is Latency {
  if (typeof value !== 'object' || value === null || !('kind' in value)) return false;
  const table = Object.entries(latencyFields).find(([kind]) => kind === value.kind)?.[1];
  const isTime = (key: string): boolean => isWhole(Reflect.get(value, key), 0, delayUsMax);
  return table !== undefined && Object.keys(table).every(isTime);
}

function field<Value>(wanted: string, isValid: (value: unknown) => boolean): Field<Value> {
  return (path, value) => (isValid(value) ? (value as Value) : refuse(path, wanted, value));
}

function whole(least: number, most: number): Field<number> {
  return field(`a whole number from ${least} to ${most}`, (value) => isWhole(value, least, most));
}

function word(words: readonly unknown[]): Field {
  return field(words.map((each) => `'${each}'`).join(' or '), (value) => words.includes(value));
}

function oneOf(words: readonly unknown[]): Field<string> {
  return field(`one of ${words.join(', ')}`, (value) => words.includes(value));
}

/** An object with these fields and no others. Fields that read as `undefined` are left out. */
function record<Value>(fields: Fields): Field<Value> {
  return (path, value) => {
    const given = objectOf(path, value, Object.keys(fields));
    const read = Object.entries(fields).map(([key, of]) => [key, of(`${path}.${key}`, given[key])]);
    return Object.fromEntries(read.filter(([, each]) => each !== undefined));
  };
}

/** An object whose field `tag` selects its other fields. */
function tagged<Value>(tag: string, tables: Readonly<Record<string, Fields>>): Field<Value> {
  return (path, value) => {
    const kind = oneOf(Object.keys(tables))(`${path}.${tag}`, objectOf(path, value)[tag]);
    return record<Value>({ [tag]: () => kind, ...tables[kind] })(path, value);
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

/** The own fields of an object. @param keys the allowed fields; any if absent */
function objectOf<Key extends string>(
  path: string,
  value: unknown,
  keys?: readonly Key[],
): Partial<Record<Key, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    refuse(path, 'an object', value);
  }
  const other = Object.keys(value).find((key) => keys?.every((known) => known !== key));
  if (other === undefined) return { ...value };
  const allowed = keys?.join(', ');
  throw new TypeError(`Cannot read plan: ${path} may have only ${allowed}, received ${other}`);
}

function listOf(path: string, value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : refuse(path, 'a list', value);
}

function refuse(path: string, wanted: string, value: unknown): never {
  const shown = value === undefined ? 'nothing' : (JSON.stringify(value) ?? typeof value);
  const short = shown.length > 80 ? `${shown.slice(0, 80)}…` : shown;
  throw new TypeError(`Cannot read plan: ${path} must be ${wanted}, received ${short}`);
}
