/**
 * Real processes change their voters repeatedly, while all kinds of calls are running.
 *
 * The suite moves between 1, 3 and 5 voters, replaces voters, and changes the lease period. It
 * reports the longest time without a grant during each change, and during an equally long period
 * without a change. These times never fail the run.
 */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { test } from 'vitest';
import { requireSingleFires } from './fires.ts';
import { longestGap, type Span } from './losses.ts';
import { Mesh, type Plan } from './mesh.ts';
import { now } from './messages.ts';
import { chooseSeed, isFull } from './settings.ts';

const seed = chooseSeed();
const count = isFull ? 100 : 10;

/** Longer than the pauses of a busy machine. */
const lease = 20_000;

/** They stay throughout: m holds x, and n waits for it. */
const members = ['m', 'n'];

/** Removes the oldest voters, and adds fresh processes. The cycle begins and ends with 3 voters. */
const cycle: readonly Step[] = [
  { name: 'one of 3 replaced', removed: 1, added: 1, lease },
  { name: '3 to 5', removed: 0, added: 2, lease },
  { name: 'a longer lease', removed: 0, added: 0, lease: 2 * lease },
  { name: '5 to 3', removed: 2, added: 0, lease: 2 * lease },
  { name: 'all 3 replaced', removed: 3, added: 3, lease: 2 * lease },
  { name: 'a shorter lease', removed: 0, added: 0, lease },
  { name: '3 to 1', removed: 2, added: 0, lease },
  { name: 'the only voter replaced', removed: 1, added: 1, lease },
  { name: '1 to 3', removed: 0, added: 2, lease },
  { name: 'one of 3 replaced', removed: 1, added: 1, lease },
];

interface Step {
  readonly name: string;
  readonly removed: number;
  readonly added: number;
  readonly lease: number;
}

/** Some peers learn of a change after its proposer. So the measurement goes on for this time. */
const afterMs = 100;

test(`${count} changes lose no lock, with 45 callers in each process (SEED=${seed})`, async () => {
  const plan: Plan = {
    members,
    isDirect: true,
    options: { lease },
    patienceMs: 120_000,
    seed,
    start: () => ({ hasUniqueIds: true }),
  };
  await Mesh.run(plan, async (mesh) => {
    const changer = new Changer(mesh);
    await mesh.dispatch('m', 'take', 'x');
    mesh.post('n', 'take', 'x');
    await Promise.all(mesh.names.map((name) => work(mesh, name)));
    await mesh.dispatch('m', 'pulse', 'pulse', 2);
    for (let epoch = 1; epoch <= count; epoch++) {
      await changer.change(epoch);
      assert.deepEqual(await mesh.dispatch('m', 'look'), { held: 1, aborted: 0 });
      if (epoch % cycle.length === 0) console.log(`${epoch} changes are done`);
    }
    await changer.finish();
    await mesh.dispatch('m', 'release');
    await mesh.until('n holds x', async () => (await mesh.dispatch('n', 'look')).held === 1);
    mesh.record.printCalls();
    changer.printGaps();
    assert.deepEqual(mesh.record.losses, []);
    assert.deepEqual(mesh.record.incidents, []);
    assert.deepEqual(mesh.record.neverGranted(), []);
    requireSingleFires(mesh);
  });
});

async function work(mesh: Mesh, name: string): Promise<void> {
  await mesh.dispatch(name, 'forbid', 'ERR_LOCK_LOST', 'ERR_NO_QUORUM');
  await mesh.dispatch(name, 'work', 45);
}

class Changer {
  readonly #mesh: Mesh;
  /** The ids and urls of the voters, oldest first. */
  #voters: (readonly [string, string])[];
  #lease = lease;
  #lastId = 0;
  readonly #closings: Promise<void>[] = [];
  readonly #spans: { name: string; during: Span; after: Span }[] = [];

  constructor(mesh: Mesh) {
    this.#mesh = mesh;
    this.#voters = mesh.voters.map((id) => [id, mesh.accessTo(id).url]);
  }

  async change(epoch: number): Promise<void> {
    const mesh = this.#mesh;
    const step = cycle[(epoch - 1) % cycle.length] ?? assert.fail();
    const old = this.#voters;
    const added = await Promise.all(Array.from({ length: step.added }, () => this.#join()));
    this.#voters = [...old.slice(step.removed), ...added];
    this.#lease = step.lease;
    // From one cycle to the next, another voter proposes: a removed voter, or a voter that stays.
    const [proposer] = old[Math.floor(epoch / cycle.length) % old.length] ?? assert.fail();
    const from = now();
    const state = await mesh.dispatch(proposer, 'propose', this.#options);
    const { leaseMs, voters } = state.configuration;
    const ids = this.#voters.map(([id]) => id).sort();
    assert.deepEqual([state.epoch, voters, leaseMs], [epoch, ids, step.lease]);
    await sleep(afterMs);
    const to = now();
    await sleep(to - from);
    this.#spans.push({ name: step.name, during: { from, to }, after: { from: to, to: now() } });
    for (const [id] of old.slice(0, step.removed)) {
      this.#closings.push(mesh.dispatch(id, 'rest').then(() => mesh.close(id)));
    }
  }

  /** Every call must end, and no lock may stay. */
  async finish(): Promise<void> {
    const names = [...members, ...this.#voters.map(([id]) => id)];
    await Promise.all([
      ...this.#closings,
      ...names.map((name) => this.#mesh.dispatch(name, 'rest')),
    ]);
    for (const name of names) await this.#mesh.dispatch(name, 'takeEverything');
  }

  printGaps(): void {
    const pulse = [{ name: 'pulse' }];
    const grants = this.#mesh.record.operations
      .filter(({ names, op }) => op === 'acquire' && isDeepStrictEqual(names, pulse))
      .map(({ call }) => call);
    const describe = (spans: readonly Span[]): string => {
      const gaps = spans.map((span) => longestGap(grants, span)).sort((one, other) => one - other);
      const [median = 0, longest = 0] = [gaps[gaps.length >> 1], gaps.at(-1)];
      return `${longest.toFixed().padStart(6)} ms ${median.toFixed().padStart(6)} ms`;
    };
    const rows = new Map<string, Span[]>();
    for (const { name, during } of this.#spans) rows.set(name, [...(rows.get(name) ?? []), during]);
    rows.set('all changes', [...rows.values()].flat());
    const calm = this.#spans.map(({ after }) => after);
    rows.set('without a change', calm);
    console.log('\ntime without a grant       longest    median');
    for (const [name, spans] of rows) console.log(`${name.padEnd(24)} ${describe(spans)}`);
  }

  get #options() {
    return { voters: Object.fromEntries(this.#voters), lease: this.#lease };
  }

  async #join(): Promise<[string, string]> {
    const id = `v${++this.#lastId}`;
    const url = await this.#mesh.add(id);
    await this.#mesh.start(id, { options: this.#options });
    await work(this.#mesh, id);
    return [id, url];
  }
}
