/**
 * What becomes of a run that was due when a mesh lost its voters (rule 15.8). The cases do not use
 * Vitest, so that the mutation runner can run them too.
 */

import { deepStrictEqual, match, ok } from 'node:assert';
import { NoQuorumError } from '../../../src/peer/api/errors.ts';
import type { ScheduleOptions } from '../../../src/peer/api/schedule.ts';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { failureIn } from '../../search/mutation/search.ts';
import { errorOf } from '../../support/waiting.ts';
import { foundingMs, lease, Service, votersOf } from '../discovery/mesh-world.ts';
import { type DailyService, withService } from './daily-service.ts';

type Cases = Readonly<Record<string, () => Promise<void>>>;

const minute = 60_000;

/** Time for a bootstrap, and for the reports that follow it. */
const recoveryMs = 2 * foundingMs + 20_000;

/** A job that is due at minute 1. A world starts one second after minute 0. */
class Outage {
  readonly service: Service = new Service();
  /** The machines on which the job started, and those that blamed lost voters for a skip. */
  readonly #starts: string[] = [];
  readonly #skips = new Set<string>();
  /** What a run does after its start. */
  work: () => unknown = () => {};
  readonly #due = this.service.world.wallAtZero + minute;

  get network(): Service['world']['network'] {
    return this.service.world.network;
  }

  /** Starts the machines, of which the first gets a vote. */
  async form(machines: string, options: ScheduleOptions = {}): Promise<readonly MeshPeer[]> {
    const peers = await this.service.form(...machines);
    for (const peer of peers) this.scheduleOn(peer, options);
    ok(peers[0] && votersOf(peers[0]).includes(peers[0].id));
    return peers;
  }

  /** Starts the voter `a`, whose clock is ahead by `leadMs`. */
  async startVoter(leadMs: number): Promise<MeshPeer> {
    const a = await this.service.start('a', {}, { wallOffsetMs: leadMs });
    await this.service.world.run(a.ready(), foundingMs);
    return a;
  }

  scheduleOn(peer: MeshPeer, options: ScheduleOptions = {}, when = '1 0 * * *'): void {
    peer.schedule('job', when, this.#workOn(peer), { ...options, timezone: 'UTC' });
  }

  /** Calls a singleton, for the due time plus `offsetMs`. */
  call(peer: MeshPeer, offsetMs = 0): Promise<unknown> {
    return peer.singleton('call', this.#workOn(peer), { per: 'fire' })(this.#due + offsetMs);
  }

  /** Advances to `ms` after the due time. */
  at(ms: number): Promise<void> {
    const { world } = this.service;
    return world.advance(minute + ms - world.now);
  }

  remove(machines: string): void {
    for (const machine of machines) {
      this.service.crash(machine);
      this.service.listed.delete(machine);
    }
  }

  /** Crashes `a`. The other machine sees that, but loses what was in transit. */
  crashUnheard(): void {
    this.network.cut('a', 'b');
    this.remove('a');
    this.network.mend('a', 'b');
  }

  async expect(starts: string, skips = ''): Promise<void> {
    await this.service.world.advance(recoveryMs);
    const outcome = { starts: this.#starts.join(''), skips: [...this.#skips].sort().join('') };
    deepStrictEqual(outcome, { starts, skips });
  }

  #workOn(peer: MeshPeer): () => unknown {
    const machine = peer.id.charAt(0);
    peer.on('warning', ({ message, type }) => {
      if (type === 'job-skipped' && /T00:01:00.*lost its voters/.test(message))
        this.#skips.add(machine);
    });
    return () => {
      this.#starts.push(machine);
      return this.work();
    };
  }
}

function outage(story: (outage: Outage) => Promise<void>): () => Promise<void> {
  return () => story(new Outage());
}

/** Cuts off the only voter, which runs the job and is then removed. */
async function loseVoter(it: Outage, options: ScheduleOptions = {}): Promise<void> {
  await it.form('ab', options);
  await it.at(-10_000);
  it.network.silence('a', 'b');
  await it.at(10_000);
  it.remove('a');
}

/** The voter runs the job unheard, and crashes before its link times out. */
function silentVoter(leadMs: number): () => Promise<void> {
  return outage(async (it) => {
    for (const peer of [await it.startVoter(leadMs), await it.service.start('b')]) {
      it.scheduleOn(peer);
    }
    await it.at(-50 - Math.max(0, leadMs));
    it.network.silence('a', 'b');
    await it.at(500 - leadMs);
    it.crashUnheard();
    await it.expect('a', 'b');
  });
}

const notRepeated: Cases = {
  'a run of a voter that was cut off is reported': outage(async (it) => {
    await loseVoter(it);
    await it.expect('a', 'b');
  }),

  'a run of two voters that were cut off is reported': outage(async (it) => {
    const [a, , c] = await it.service.form('a', 'b', 'c');
    for (const peer of [a, c]) it.scheduleOn(peer);
    await it.at(-10_000);
    it.network.silence('c', 'a', 'b');
    await it.at(10_000);
    it.remove('ab');
    await it.expect('a', 'c');
  }),

  'a run is reported if the link closed before the voter was cut off': outage(async (it) => {
    await it.form('ab');
    await it.at(-40_000);
    it.network.reset('a', 'b', [0, 0]);
    await it.service.world.network.deliver(2);
    it.network.silence('a', 'b');
    await it.at(40_000);
    it.remove('a');
    await it.expect('a', 'b');
  }),

  'a run is reported by a peer that never reached the voter': outage(async (it) => {
    await it.form('a');
    it.network.silence('a', 'b');
    it.scheduleOn(await it.service.start('b'));
    await it.at(10_000);
    it.remove('a');
    await it.expect('a', 'b');
  }),

  'an earlier run is reported by a peer that never reached the voter': outage(async (it) => {
    await it.form('a');
    it.network.silence('a', 'b');
    it.scheduleOn(await it.service.start('b'), {}, '1,2 0 * * *');
    await it.at(minute + 10_000);
    it.remove('a');
    await it.expect('a', 'b');
  }),

  'a run is reported by a peer that only the bootstrap tells of the voter': outage(async (it) => {
    const [a] = await it.service.form('a', 'b');
    it.scheduleOn(a);
    await it.at(-10_000);
    it.network.silence('a', 'b', 'c');
    it.service.lists.set('c', ['b', 'c']);
    await it.at(-1_000);
    it.scheduleOn(await it.service.start('c'));
    await it.at(1_000);
    it.remove('a');
    await it.expect('a', 'c');
  }),

  'a run is reported if a newer peer bootstraps': outage(async (it) => {
    await loseVoter(it);
    it.service.listed.delete('b');
    await it.service.start('c');
    await it.expect('a', 'b');
  }),

  'a run is reported by a peer that missed the bootstrap': outage(async (it) => {
    await loseVoter(it);
    it.service.listed.delete('b');
    it.network.silence('b', 'c');
    await it.service.form('c');
    it.network.mend('b', 'c');
    await it.expect('a', 'b');
  }),

  'a run is reported if the voter was silent from before it until a crash': silentVoter(0),
  'a run is reported if a silent voter with a fast clock crashes': silentVoter(3_000),
  'a run is reported if a silent voter with a slow clock crashes': silentVoter(-3_000),

  'a run is reported if a crash at its start loses the record': outage(async (it) => {
    await it.form('ab');
    await it.at(-90);
    it.network.silence('a', 'b');
    await it.at(1);
    it.crashUnheard();
    await it.expect('a', 'b');
  }),

  'a run is reported by a member whose three voters crash': outage(async (it) => {
    const [a, , c] = await it.service.form('a', 'b', 'c', 'd');
    ok(!votersOf(c).includes(c.id));
    it.work = () => new Promise(() => {});
    for (const peer of [a, c]) it.scheduleOn(peer);
    await it.at(5_000);
    it.remove('abd');
    await it.expect('a', 'c');
  }),

  'a singleton call that waits for the bootstrap is reported': outage(async (it) => {
    const [a, b] = await it.service.form('a', 'b');
    await it.at(-1_000);
    it.network.silence('a', 'b');
    await it.at(0);
    await it.service.world.run(it.call(a));
    it.remove('a');
    await it.at(6_000);
    const call = it.call(b);
    await it.expect('a', 'b');
    await call;
  }),

  'a call with a string ID rejects if a lost voter may have run it': outage(async (it) => {
    const [, b] = await it.service.form('a', 'b');
    it.network.silence('a', 'b');
    it.remove('a');
    await it.service.world.advance(2 * lease);
    const job = b.singleton('migrate', () => 'ran', { per: 'fire', remember: 60 * minute });
    const error = await it.service.world.run(errorOf(job('v2')), recoveryMs);
    ok(error instanceof NoQuorumError);
    match(error.message, /lost its voters.*Check whether the work was done/);
    deepStrictEqual(await it.service.world.run(job('v2')), 'ran');
  }),

  'a late singleton call is reported but a backfill runs': outage(async (it) => {
    const [a, b] = await it.service.form('a', 'b');
    await it.at(-1_000);
    it.network.silence('a', 'b');
    await it.at(0);
    await it.service.world.run(it.call(a));
    it.remove('a');
    await it.at(recoveryMs);
    for (const offsetMs of [0, -60 * minute]) await it.service.world.run(it.call(b, offsetMs));
    await it.expect('ab', 'b');
  }),
};

/** Pauses the only voter of two pods 3 s before the due time, and lets `end` finish the story. */
function pausedVoter(end: (service: DailyService, id: string) => Promise<void>) {
  return () =>
    withService({ nodes: 2, source: 'kubernetes' }, async (service) => {
      await service.until(-3);
      const [voter] = service.sim.deployment.voters;
      ok(voter);
      voter.pause();
      await service.until(20);
      await end(service, voter.id);
      await service.until(150);
      deepStrictEqual(service.outcome, ['started']);
    });
}

/** The voter runs the job behind a partition, and hangs before the network recovers. */
async function hangAfterPartition(): Promise<void> {
  await withService({ nodes: 2, source: 'kubernetes' }, async (service) => {
    const { sim } = service;
    await service.until(-15);
    const [voter] = sim.deployment.voters;
    ok(voter);
    const partition = sim.partition([[voter.id]]);
    await service.until(5);
    voter.pause();
    partition.heal();
    await service.until(40);
    voter.crash();
    await service.until(150);
    deepStrictEqual(service.outcome, ['started', 'job-skipped']);
  });
}

interface Batch {
  readonly leadMs?: number;
  /** When the member starts. */
  readonly joinAt?: number;
  /** When the voter crashes, by its own clock. It is silent from 100 ms after the due time. */
  readonly crashAt: number;
}

/** The voter starts one job of a batch, and crashes while the other waits for its lock. */
function crashInBatch(batch: Batch): () => Promise<void> {
  const { crashAt, joinAt = -20_000, leadMs = 0 } = batch;
  return outage(async (it) => {
    const a = await it.startVoter(leadMs);
    await it.service.world.run(a.acquire('job'), lease);
    a.schedule('first', '1 0 * * *', () => {}, { timezone: 'UTC' });
    await it.at(joinAt);
    it.scheduleOn(await it.service.start('b'));
    await it.at(Math.min(crashAt, 100) - leadMs);
    it.network.silence('a', 'b');
    await it.at(crashAt - leadMs);
    it.crashUnheard();
    await it.expect('b');
  });
}

const notLost: Cases = {
  'the rest of a batch starts after a crash in a quick job': crashInBatch({ crashAt: 90 }),
  'the rest of a batch starts after a crash in a blocking job': crashInBatch({
    crashAt: lease / 2,
  }),
  'the rest of a batch starts if the clocks differ': crashInBatch({ crashAt: 900, leadMs: 3_000 }),
  'the rest of a batch starts on a new member': crashInBatch({ crashAt: 90, joinAt: -350 }),

  'a job with retries starts although a lost voter may have run it': outage(async (it) => {
    await loseVoter(it, { retries: 1 });
    await it.expect('ab');
  }),

  'a run starts if the voter crashed just before it': outage(async (it) => {
    await it.form('ab');
    await it.at(-50);
    it.remove('a');
    await it.expect('b');
  }),

  'a run starts if two of three voters crashed just before it': outage(async (it) => {
    await it.form('abc');
    await it.at(-50);
    it.remove('ab');
    await it.expect('c');
  }),

  "a run starts if the crashed voter's address later becomes unresponsive": outage(async (it) => {
    await it.form('ab');
    await it.at(-5_000);
    it.service.crash('a');
    await it.at(-4_000);
    it.network.silence('a', 'b');
    await it.at(90_000);
    it.service.listed.delete('a');
    await it.expect('b');
  }),

  "a run starts if the killed voter's address is briefly unresponsive": outage(async (it) => {
    await it.form('ab');
    await it.at(-5_000);
    it.service.crash('a');
    await it.network.deliver(1);
    it.network.silence('a', 'b');
    await it.at(10_000);
    it.service.listed.delete('a');
    await it.expect('b');
  }),

  "a run starts although a new peer finds the killed voter's address dead": outage(async (it) => {
    await it.form('ab');
    await it.at(-1_000);
    it.service.crash('a');
    await it.at(-900);
    it.network.silence('a', 'b', 'c');
    await it.service.start('c');
    await it.at(10_000);
    it.service.listed.delete('a');
    await it.expect('b');
  }),

  'a singleton call after a crash runs an earlier due time': outage(async (it) => {
    await it.service.form('a');
    await it.at(10);
    const b = await it.service.start('b');
    await it.at(100);
    it.remove('a');
    await it.at(recoveryMs);
    await it.service.world.run(it.call(b));
    await it.expect('b');
  }),

  'a run starts if only one of three voters is lost': outage(async (it) => {
    await it.form('abc');
    await it.at(-10_000);
    it.network.silence('a', 'b', 'c');
    it.network.silence('b', 'c');
    await it.at(10_000);
    it.remove('a');
    await it.at(20_000);
    it.network.mend('b', 'c');
    await it.expect('b');
  }),

  'a run starts after a cold start beside a slow new peer': outage(async (it) => {
    await it.at(-10_000);
    it.network.silence('a', 'b');
    it.scheduleOn(await it.service.start('a'));
    await it.service.start('b');
    await it.at(10_000);
    it.network.mend('a', 'b');
    await it.expect('a');
  }),

  'a run starts after a cold start beside an unresponsive extra address': outage(async (it) => {
    await it.at(-1_000);
    it.service.extra.push('ipv6:7400');
    it.network.silence('a', 'ipv6');
    it.scheduleOn(await it.service.start('a'));
    await it.expect('a');
  }),

  'a run starts if the voter hangs and is killed': pausedVoter(async ({ sim }, id) => {
    sim.node(id).crash();
  }),

  'a run starts if the voter resumes after a long pause': pausedVoter(async ({ sim }, id) => {
    await sim.sleep(40_000);
    sim.node(id).resume();
  }),
};

export const lostVoterCases: Cases = {
  ...notRepeated,
  'a run is reported if the voter was cut off before it hung': hangAfterPartition,
  ...notLost,
};

export const failureOf: ReturnType<typeof failureIn> = failureIn(lostVoterCases);
