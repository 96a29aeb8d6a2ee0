/**
 * Two instances stay up while others come and go, and nothing may leak.
 *
 * One voter and one member stay up for the whole run, in single-host mode, with metrics and a 5 s
 * lease. Three or four other instances come and go, and every second one is killed. Together they
 * request about 1,500 new names per second, and use hot locks, permits, jobs and `runOnce`. The
 * report counts lost locks, failed calls, warnings and bootstraps, because a stalled machine can
 * cause them.
 *
 * The two long-lived processes are sampled after a full garbage collection. The minimum in the last
 * sixth of the samples may exceed the minimum in the second sixth by at most a limit set in
 * flatness.ts. A final heap snapshot may contain the IDs of the last 64 departed peers, and at most
 * 32 earlier ones. V8's optimizers are disabled, because their own data grows by about 500 KiB
 * between the two windows.
 */

import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'vitest';
import { Stream } from '../../../../src/sim/world/random.ts';
import { Child } from '../../../support/child.ts';
import { removeAtExit } from '../../../support/remove-at-exit.ts';
import { until } from '../../../support/until.ts';
import { now } from '../messages.ts';
import { RunRecord } from '../run-record.ts';
import { chooseSeed, isFull } from '../settings.ts';
import { type News, successes } from './callers.ts';
import { leakedIds, type Sample, trendsOf } from './flatness.ts';
import type { Orders, Setup } from './instance.ts';

type Instance = Child<Orders, News>;

/** A trend compares the least values of two sixths. One sample alone may be a peak. */
const samplesMin = 24;

/** V8's optimisers keep adding data that its statistics of code leave out, as a leak would. */
const execArgv = ['--expose-gc', '--no-opt', '--no-maglev'];
const patienceMs = 120_000;
const lease = 5_000;
/** A member would need longer than the warm-up to fill the default of this cache. */
const limits = { endingsMax: 500 };
const guestCount = 3;
const departureEveryMs = 2_000;
const namesPerSecond = { resident: 600, guest: 100 };

/** An instance that lives for the whole run. */
interface Resident {
  readonly role: 'voter' | 'member';
  readonly child: Instance;
  readonly samples: Sample[];
  /** At how many samples it was a voter. */
  votes: number;
}

const seed = chooseSeed();
const seconds = isFull ? 1_800 : 30;

test(`nothing leaks while instances come and go for ${seconds} s (SEED=${seed})`, async () => {
  await new Soak().run();
});

class Soak {
  readonly #random = new Stream(seed);
  readonly #folder = removeAtExit(mkdtempSync(join(tmpdir(), 'lockmesh-soak-')));
  readonly #record = new RunRecord();
  readonly #counts = new Map<string, number>();
  readonly #running = new Set<Instance>();
  /** The ids of the guests that have ended, oldest first. */
  readonly #departed: string[] = [];
  readonly #meshes = new Set<number>();
  #lastZone = 0;
  #isSampling = true;
  #fail: (error: Error) => void = () => {};

  async run(): Promise<void> {
    try {
      await new Promise((resolve, reject) => {
        this.#fail = reject;
        this.#soak().then(resolve, reject);
      });
    } finally {
      await Promise.all([...this.#running].map((child) => child.kill()));
    }
  }

  async #soak(): Promise<void> {
    // The residents share a zone, so the mesh prefers the guests to the younger one as voters.
    const voter = await this.#start('resident');
    const guests: Instance[] = [];
    while (guests.length < guestCount) guests.push(await this.#start('guest'));
    const member = await this.#start('resident');
    const residents: Resident[] = [
      { role: 'voter', child: voter, samples: [], votes: 0 },
      { role: 'member', child: member, samples: [], votes: 0 },
    ];
    await this.#settle(voter);
    await Promise.all([this.#sample(residents), this.#replaceGuests(guests, voter)]);
    await until(
      'each kind of call has succeeded',
      () => {
        return successes.every((what) => this.#counts.get(what));
      },
      patienceMs,
    );
    await Promise.all([...this.#running].map((child) => child.dispatch('rest')));
    const faults = this.#report(residents);
    for (const resident of residents) faults.push(...(await this.#searchHeap(resident)));
    await Promise.all([...this.#running].map((child) => child.close()));
    const fires = this.#record.fires.sort();
    const twice = fires.filter((key, at) => key === fires[at - 1]);
    assert(twice.length === 0, `These occurrences ran twice: ${twice.join(', ')}`);
    this.#record.judge();
    assert(faults.length === 0, faults.join('\n'));
  }

  async #start(kind: 'resident' | 'guest'): Promise<Instance> {
    const zone = kind === 'resident' ? 'home' : `zone-${++this.#lastZone}`;
    const discover = join(this.#folder, 'mesh');
    const setup: Setup = {
      options: { discover, lease, limits, logger: false, zone },
      namesPerSecond: namesPerSecond[kind],
      snapshotFile: join(this.#folder, 'heap'),
    };
    const child: Instance = new Child(new URL('./instance.ts', import.meta.url), {
      name: kind,
      setup,
      execArgv,
      patienceMs,
      hear: (news) => this.#hear(news),
      fail: this.#fail,
    });
    this.#running.add(child);
    child.name = await child.dispatch('work'); // the id of its peer
    return child;
  }

  /** Every second guest is killed. One fault at a time leaves a quorum, so the mesh goes on. */
  async #replaceGuests(guests: Instance[], witness: Instance): Promise<void> {
    while (this.#isSampling || this.#departed.length < 2) {
      const pause = sleep(departureEveryMs);
      guests.push(await this.#start('guest'));
      const voters = await this.#settle(witness);
      const [guest] = guests.splice(this.#random.below(guestCount), 1);
      assert(guest);
      const isKilled = this.#departed.length % 2 === 1;
      await (isKilled ? guest.kill() : guest.close());
      this.#running.delete(guest);
      this.#departed.push(guest.name);
      const role = voters.includes(guest.name) ? 'voters' : 'members';
      this.#count(`${role} ${isKilled ? 'killed' : 'stopped'}`, 1);
      await pause;
    }
  }

  /** Waits until three running instances vote. @returns their ids */
  async #settle(witness: Instance): Promise<string[]> {
    let voters: string[] = [];
    await until(
      'three instances vote',
      async () => {
        const view = await witness.dispatch('view');
        if (view.foundedAt !== null) this.#meshes.add(view.foundedAt);
        voters = view.voters.filter((id) => !this.#departed.includes(id));
        return view.isCalm && voters.length === 3;
      },
      patienceMs,
    );
    return voters;
  }

  /** The moments are random, so that they keep step with no cache. */
  async #sample(residents: readonly Resident[]): Promise<void> {
    const startedAt = now();
    const runMs = seconds * 1_000;
    for (let taken = 1; taken <= samplesMin || now() < startedAt + runMs; taken += 1) {
      await sleep(this.#random.below(Math.min(8_000, runMs / 10)));
      for (const resident of residents) {
        const { child, samples } = resident;
        samples.push(await child.dispatch('sample'));
        if ((await child.dispatch('view')).voters.includes(child.name)) resident.votes += 1;
      }
      if (taken % 12 !== 0) continue;
      const heaps = residents.map(({ samples }) => {
        return Math.min(...samples.slice(-12).map((sample) => sample['heap without code, KiB']));
      });
      console.log(
        `${Math.round((now() - startedAt) / 1_000)} s: ${this.#counts.get('new names')} names, ` +
          `${this.#departed.length} departures, heaps of ${heaps.join(' and ')} KiB`,
      );
    }
    this.#isSampling = false;
  }

  /** Prints the figures. @returns a line for each figure that has grown */
  #report(residents: readonly Resident[]): string[] {
    const row = (name: string, ...cells: unknown[]): void => {
      console.log(name.padEnd(36) + cells.map((cell) => `${cell}`.padStart(10)).join(''));
    };
    this.#count('meshes bootstrapped', this.#meshes.size);
    console.log();
    for (const [what, count] of [...this.#counts].sort()) row(what, count);
    return residents.flatMap(({ role, samples, votes }) => {
      console.log();
      row(`${role} (voted at ${votes} of ${samples.length} samples)`, 'first', 'last', 'may grow');
      return trendsOf(samples, seconds).flatMap(({ figure, first, last, ...trend }) => {
        row(figure, first, last, trend.growthMax);
        return trend.isFlat ? [] : [`The ${role} has grown from ${first} to ${last}: ${figure}`];
      });
    });
  }

  async #searchHeap({ child, role }: Resident): Promise<string[]> {
    const file = await child.dispatch('snapshot');
    const snapshot = readFileSync(file, 'utf8');
    const known = this.#departed.filter((id) => snapshot.includes(id)).length;
    console.log(
      `The heap of the ${role} contains ${known} of ${this.#departed.length} departed ids.`,
    );
    const leaked = leakedIds(snapshot, this.#departed);
    return leaked.length === 0 ? [] : [`The ${role} still keeps the ids ${leaked.join(', ')}`];
  }

  #hear(news: News): void {
    if (news.type === 'count') this.#count(news.what, news.count);
    if (news.type === 'operation') this.#record.operations.push(news.operation);
    if (news.type === 'fire') this.#record.fires.push(news.key);
  }

  #count(what: string, count: number): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + count);
  }
}
