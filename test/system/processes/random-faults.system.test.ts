/** Dozens of callers in each process, under one random fault per second, chosen by a seed. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'vitest';
import { Stream } from '../../../src/sim/world/random.ts';
import { Mesh } from './mesh.ts';
import { now } from './messages.ts';
import { around, between, type Directions } from './network.ts';
import { chooseSeed, isFull } from './settings.ts';

const seed = chooseSeed();
/** At least two of each kind, so that the run includes faults that leave a healthy quorum. */
const faultCount = isFull ? 120 : 18;
const callers = 36;
/** How many faults may be under way. A slow machine takes longer, and has the same faults. */
const overlapMax = 3;

interface Strike {
  readonly mesh: Mesh;
  /** The process that the fault hits. */
  readonly target: string;
  readonly random: Stream;
}

/** Each function resolves when its fault is over. The recovery time counts from then. */
const faults: Readonly<Record<string, (strike: Strike) => Promise<void>>> = {
  'kill and restart': async ({ mesh, target, random }) => {
    await mesh.kill(target);
    await sleep(random.below(mesh.lease / 2));
    await restart(mesh, target);
  },
  'rolling restart': async ({ mesh, target }) => {
    await mesh.close(target);
    await restart(mesh, target);
  },
  'SIGSTOP beyond the lease': async ({ mesh, target, random }) => {
    const resume = mesh.stop(target);
    await sleep(1.1 * mesh.lease + random.below(mesh.lease / 2));
    resume();
  },
  'blocked event loop': ({ mesh, target, random }) => {
    return mesh.block(target, 50 + random.below(1.5 * mesh.lease));
  },
  'connections reset': async ({ mesh, target, random }) => {
    for (let resets = 1 + random.below(3); resets > 0; resets--) {
      await sleep(random.below(100));
      mesh.network.reset(around(target));
    }
  },
  'all connections silent': (strike) => silence(strike, around(strike.target)),
  'one connection silent': (strike) => {
    const { mesh, target, random } = strike;
    const other = random.pick(mesh.voters.filter((voter) => voter !== target));
    return silence(strike, between(target, other));
  },
  'one-way connections': (strike) => {
    const isMute = strike.random.chance(0.5);
    return silence(strike, (from, to) => (isMute ? from : to) === strike.target);
  },
  'burst of calls': ({ mesh, target, random }) =>
    mesh.dispatch(target, 'burst', 50 + random.below(250)),
};

/** The callers of the new process begin before its peer is ready. */
async function restart(mesh: Mesh, name: string): Promise<void> {
  mesh.start(name).catch(() => {}); // it rejects only if the run has failed already
  await mesh.dispatch(name, 'work', callers);
}

/**
 * Before a voter fails, it competes with a rival for new locks. The rival's messages to a second
 * voter are late, so the voters see different orders. The winners hold beyond a lease.
 */
async function race({ mesh, target, random }: Strike): Promise<void> {
  const rival = random.pick(mesh.names.filter((name) => name !== target));
  const far = random.pick(mesh.voters.filter((name) => name !== target && name !== rival));
  const startedAt = now();
  const deliver = mesh.network.holdBack((from, to) => from === rival && to === far);
  for (let count = 0; count < 5; count++) {
    const lock = `race ${startedAt} ${count}`;
    for (const name of [rival, target]) mesh.post(name, 'race', lock, 1.2 * mesh.lease);
    await sleep(20);
  }
  deliver();
  mesh.record.stalls.push({ process: 'parent', from: startedAt, to: now() });
}

async function silence({ mesh, random }: Strike, directions: Directions): Promise<void> {
  const heal = mesh.network.silence(directions);
  await sleep(mesh.lease / 4 + random.below(1.5 * mesh.lease));
  heal();
}

for (const hasStateFiles of [true, false]) {
  const voters = `3 voters ${hasStateFiles ? 'with' : 'without'} state files`;
  test(`${voters} and 2 members survive ${faultCount} faults (SEED=${seed})`, () => {
    const plan = {
      members: ['m', 'n'],
      options: { lease: 1_000 },
      patienceMs: 120_000, // a candidate of an election waits through many faults
      hasStateFiles,
      seed,
    };
    return Mesh.run(plan, (mesh) => workUnderFaults(mesh, Stream.of(seed, voters)));
  });
}

async function workUnderFaults(mesh: Mesh, random: Stream): Promise<void> {
  await mesh.dispatchAll('work', callers);
  const recoveries = await injectFaults(mesh, faultCount, random);
  await mesh.converge();
  await mesh.finishWork();
  printRecoveries(recoveries);
  mesh.record.printCalls();
  const heldThrough = mesh.record.judgeLosses(mesh);
  const hasLoss = mesh.record.incidents.some((what) => what.includes('lost its home lock'));
  assert(hasLoss, 'No fault caused a lost lock');
  assert(heldThrough > 0, 'No lock was held through a fault');
}

/** For each kind of fault, how long it took each time until the target was granted a lock again. */
type Recoveries = ReadonlyMap<string, number[]>;

/** Faults of different processes overlap. Faults of one process wait for each other. */
async function injectFaults(mesh: Mesh, count: number, random: Stream): Promise<Recoveries> {
  const recoveries: Recoveries = new Map(Object.keys(faults).map((kind) => [kind, []]));
  const latest = new Map<string, Promise<number>>();

  const hit = async (kind: string, strike: Strike): Promise<number> => {
    await latest.get(strike.target);
    if (mesh.voters.includes(strike.target)) await race(strike);
    console.log(`${process.uptime().toFixed(1).padStart(6)} s  ${strike.target}: ${kind}`);
    await faults[kind]?.(strike);
    const endedAt = performance.now();
    await mesh.dispatch(strike.target, 'ready');
    // An overlapping fault may cost this lock, too. `judgeLosses` checks such a loss.
    await mesh.until(`${strike.target} is granted a lock again`, async () => {
      return (await mesh.dispatch(strike.target, 'attempt', `probe ${endedAt}`)) === 'granted';
    });
    return performance.now() - endedAt;
  };

  const inject = async (kind: string, random: Stream, only: string | null): Promise<void> => {
    const drawn = kind === 'rolling restart' ? mesh.voters : [random.pick(mesh.names)];
    const targets = drawn.map((name) => (mesh.voters.includes(name) ? (only ?? name) : name));
    let longestMs = 0;
    for (const target of new Set(targets)) {
      const recovered = hit(kind, { mesh, target, random });
      latest.set(target, recovered);
      longestMs = Math.max(longestMs, await recovered);
    }
    recoveries.get(kind)?.push(longestMs);
  };

  // Kinds are drawn like cards, so that a short run has all of them, too.
  const deck: string[] = [];
  // Every second deck hits only one of the voters, so that the others are a healthy quorum.
  let only: string | null = null;
  const startedAt = performance.now();
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < count) {
      if (deck.length === 0) {
        deck.push(...Object.keys(faults));
        only = next > 0 && only === null ? random.pick(mesh.voters) : null;
      }
      const [kind = ''] = deck.splice(random.below(deck.length), 1);
      const [own, voter] = [new Stream(random.next()), only];
      const dueAt = startedAt + 1_000 * next++ + own.below(1_000);
      await sleep(Math.max(0, dueAt - performance.now()));
      await inject(kind, own, voter);
    }
  };
  await Promise.all(Array.from({ length: overlapMax }, lane));
  return recoveries;
}

function printRecoveries(recoveries: Recoveries): void {
  console.log(`\n${'fault'.padEnd(26)}count   median recovery  longest recovery`);
  for (const [kind, times] of recoveries) {
    times.sort((one, other) => one - other);
    const figures = [times[Math.floor(times.length / 2)], times.at(-1)];
    const cells = figures.map((ms) => (ms === undefined ? '-' : `${ms.toFixed()} ms`).padStart(18));
    console.log(`${kind.padEnd(26)}${String(times.length).padStart(5)}${cells.join('')}`);
  }
}
