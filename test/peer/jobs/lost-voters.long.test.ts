/** What becomes of a run that was due when a mesh lost its voters (rule 15.8). */

import { describe, expect, test } from 'vitest';
import { NoQuorumError } from '../../../src/peer/api/errors.ts';
import type { ScheduleOptions } from '../../../src/peer/api/schedule.ts';
import type { MeshPeer } from '../../../src/peer/mesh-peer.ts';
import { errorOf } from '../../support/waiting.ts';
import { foundingMs, lease, Service, votersOf } from '../discovery/mesh-world.ts';
import { type DailyService, withService } from './daily-service.ts';
import { byId } from './job-world.ts';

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
    expect(votersOf(peers[0])).toContain(peers[0].id);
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
    return peer.singleton('call', this.#workOn(peer), byId)(this.#due + offsetMs);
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
    expect(outcome).toEqual({ starts, skips });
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

/** Cuts off the only voter, which runs the job and is then removed. */
async function loseVoter(outage: Outage, options: ScheduleOptions = {}): Promise<void> {
  await outage.form('ab', options);
  await outage.at(-10_000);
  outage.network.silence('a', 'b');
  await outage.at(10_000);
  outage.remove('a');
}

/** The voter runs the job unheard, and crashes before its link times out. */
async function silentVoter(leadMs: number): Promise<void> {
  const outage = new Outage();
  for (const peer of [await outage.startVoter(leadMs), await outage.service.start('b')]) {
    outage.scheduleOn(peer);
  }
  await outage.at(-50 - Math.max(0, leadMs));
  outage.network.silence('a', 'b');
  await outage.at(500 - leadMs);
  outage.crashUnheard();
  await outage.expect('a', 'b');
}

describe('if the lost voters may have started a run', () => {
  test('a run of a voter that was cut off is reported', async () => {
    const outage = new Outage();
    await loseVoter(outage);
    await outage.expect('a', 'b');
  });

  test('a run of two voters that were cut off is reported', async () => {
    const outage = new Outage();
    const [a, , c] = await outage.service.form('a', 'b', 'c');
    for (const peer of [a, c]) outage.scheduleOn(peer);
    await outage.at(-10_000);
    outage.network.silence('c', 'a', 'b');
    await outage.at(10_000);
    outage.remove('ab');
    await outage.expect('a', 'c');
  });

  test('a run is reported if the link closed before the voter was cut off', async () => {
    const outage = new Outage();
    await outage.form('ab');
    await outage.at(-40_000);
    outage.network.reset('a', 'b', [0, 0]);
    await outage.service.world.network.deliver(2);
    outage.network.silence('a', 'b');
    await outage.at(40_000);
    outage.remove('a');
    await outage.expect('a', 'b');
  });

  test('a run is reported by a peer that never reached the voter', async () => {
    const outage = new Outage();
    await outage.form('a');
    outage.network.silence('a', 'b');
    outage.scheduleOn(await outage.service.start('b'));
    await outage.at(10_000);
    outage.remove('a');
    await outage.expect('a', 'b');
  });

  test('an earlier run is reported by a peer that never reached the voter', async () => {
    const outage = new Outage();
    await outage.form('a');
    outage.network.silence('a', 'b');
    outage.scheduleOn(await outage.service.start('b'), {}, '1,2 0 * * *');
    await outage.at(minute + 10_000);
    outage.remove('a');
    await outage.expect('a', 'b');
  });

  test('a run is reported by a peer that only the bootstrap tells of the voter', async () => {
    const outage = new Outage();
    const [a] = await outage.service.form('a', 'b');
    outage.scheduleOn(a);
    await outage.at(-10_000);
    outage.network.silence('a', 'b', 'c');
    outage.service.lists.set('c', ['b', 'c']);
    await outage.at(-1_000);
    outage.scheduleOn(await outage.service.start('c'));
    await outage.at(1_000);
    outage.remove('a');
    await outage.expect('a', 'c');
  });

  test('a run is reported if a newer peer bootstraps', async () => {
    const outage = new Outage();
    await loseVoter(outage);
    outage.service.listed.delete('b');
    await outage.service.start('c');
    await outage.expect('a', 'b');
  });

  test('a run is reported by a peer that missed the bootstrap', async () => {
    const outage = new Outage();
    await loseVoter(outage);
    outage.service.listed.delete('b');
    outage.network.silence('b', 'c');
    await outage.service.form('c');
    outage.network.mend('b', 'c');
    await outage.expect('a', 'b');
  });

  test('a run is reported if the voter was silent from before it until a crash', () =>
    silentVoter(0));

  test('a run is reported if a silent voter with a fast clock crashes', () => silentVoter(3_000));

  test('a run is reported if a silent voter with a slow clock crashes', () => silentVoter(-3_000));

  test('a run is reported if a crash at its start loses the record', async () => {
    const outage = new Outage();
    await outage.form('ab');
    await outage.at(-90);
    outage.network.silence('a', 'b');
    await outage.at(1);
    outage.crashUnheard();
    await outage.expect('a', 'b');
  });

  test('a run is reported by a member whose three voters crash', async () => {
    const outage = new Outage();
    const [a, , c] = await outage.service.form('a', 'b', 'c', 'd');
    expect(votersOf(c)).not.toContain(c.id);
    outage.work = () => new Promise(() => {});
    for (const peer of [a, c]) outage.scheduleOn(peer);
    await outage.at(5_000);
    outage.remove('abd');
    await outage.expect('a', 'c');
  });

  test('a run is reported if the voter was cut off before it hung', async () => {
    await withService({ nodes: 2, source: 'kubernetes' }, async (service) => {
      const { sim } = service;
      await service.until(-15);
      const [voter] = sim.deployment.voters;
      const partition = sim.partition([[voter.id]]);
      await service.until(5);
      voter.pause();
      partition.heal();
      await service.until(40);
      voter.crash();
      await service.until(150);
      expect(service.outcome).toEqual(['started', 'job-skipped']);
    });
  });

  test('a singleton call that waits for the bootstrap is reported', async () => {
    const outage = new Outage();
    const [a, b] = await outage.service.form('a', 'b');
    await outage.at(-1_000);
    outage.network.silence('a', 'b');
    await outage.at(0);
    await outage.service.world.run(outage.call(a));
    outage.remove('a');
    await outage.at(6_000);
    const call = outage.call(b);
    await outage.expect('a', 'b');
    await call;
  });

  test('a call with a string ID rejects if a lost voter may have run it', async () => {
    const outage = new Outage();
    const [, b] = await outage.service.form('a', 'b');
    outage.network.silence('a', 'b');
    outage.remove('a');
    await outage.service.world.advance(2 * lease);
    const job = b.singleton('migrate', () => 'ran', { per: 'id', remember: 60 * minute });
    const error = await outage.service.world.run(errorOf(job('v2')), recoveryMs);
    expect(error).toBeInstanceOf(NoQuorumError);
    expect(error.message).toMatch(/lost its voters.*Check whether the work was done/);
    expect(await outage.service.world.run(job('v2'))).toBe('ran');
  });

  test('a late singleton call is reported but a backfill runs', async () => {
    const outage = new Outage();
    const [a, b] = await outage.service.form('a', 'b');
    await outage.at(-1_000);
    outage.network.silence('a', 'b');
    await outage.at(0);
    await outage.service.world.run(outage.call(a));
    outage.remove('a');
    await outage.at(recoveryMs);
    for (const offsetMs of [0, -60 * minute])
      await outage.service.world.run(outage.call(b, offsetMs));
    await outage.expect('ab', 'b');
  });
});

/** Pauses the only voter of two pods 3 s before the due time, and lets `end` finish the story. */
function pausedVoter(end: (service: DailyService, id: string) => Promise<void>) {
  return withService({ nodes: 2, source: 'kubernetes' }, async (service) => {
    await service.until(-3);
    const [voter] = service.sim.deployment.voters;
    voter.pause();
    await service.until(20);
    await end(service, voter.id);
    await service.until(150);
    expect(service.outcome).toEqual(['started']);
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
async function crashInBatch(batch: Batch): Promise<void> {
  const { crashAt, joinAt = -20_000, leadMs = 0 } = batch;
  const outage = new Outage();
  const a = await outage.startVoter(leadMs);
  await outage.service.world.run(a.acquire('job'), lease);
  a.schedule('first', '1 0 * * *', () => {}, { timezone: 'UTC' });
  await outage.at(joinAt);
  outage.scheduleOn(await outage.service.start('b'));
  await outage.at(Math.min(crashAt, 100) - leadMs);
  outage.network.silence('a', 'b');
  await outage.at(crashAt - leadMs);
  outage.crashUnheard();
  await outage.expect('b');
}

describe('if the lost voters cannot have started a run, or it has retries', () => {
  test('the rest of a batch starts after a crash in a quick job', () =>
    crashInBatch({ crashAt: 90 }));

  test('the rest of a batch starts after a crash in a blocking job', () =>
    crashInBatch({
      crashAt: lease / 2,
    }));

  test('the rest of a batch starts if the clocks differ', () =>
    crashInBatch({ crashAt: 900, leadMs: 3_000 }));

  test('the rest of a batch starts on a new member', () =>
    crashInBatch({ crashAt: 90, joinAt: -350 }));

  test('a job with retries starts although a lost voter may have run it', async () => {
    const outage = new Outage();
    await loseVoter(outage, { retries: 1 });
    await outage.expect('ab');
  });

  test('a run starts if the voter crashed just before it', async () => {
    const outage = new Outage();
    await outage.form('ab');
    await outage.at(-50);
    outage.remove('a');
    await outage.expect('b');
  });

  test('a run starts if two of three voters crashed just before it', async () => {
    const outage = new Outage();
    await outage.form('abc');
    await outage.at(-50);
    outage.remove('ab');
    await outage.expect('c');
  });

  test("a run starts if the crashed voter's address later becomes unresponsive", async () => {
    const outage = new Outage();
    await outage.form('ab');
    await outage.at(-5_000);
    outage.service.crash('a');
    await outage.at(-4_000);
    outage.network.silence('a', 'b');
    await outage.at(90_000);
    outage.service.listed.delete('a');
    await outage.expect('b');
  });

  test("a run starts if the killed voter's address is briefly unresponsive", async () => {
    const outage = new Outage();
    await outage.form('ab');
    await outage.at(-5_000);
    outage.service.crash('a');
    await outage.network.deliver(1);
    outage.network.silence('a', 'b');
    await outage.at(10_000);
    outage.service.listed.delete('a');
    await outage.expect('b');
  });

  test("a run starts although a new peer finds the killed voter's address dead", async () => {
    const outage = new Outage();
    await outage.form('ab');
    await outage.at(-1_000);
    outage.service.crash('a');
    await outage.at(-900);
    outage.network.silence('a', 'b', 'c');
    await outage.service.start('c');
    await outage.at(10_000);
    outage.service.listed.delete('a');
    await outage.expect('b');
  });

  test('a singleton call after a crash runs an earlier due time', async () => {
    const outage = new Outage();
    await outage.service.form('a');
    await outage.at(10);
    const b = await outage.service.start('b');
    await outage.at(100);
    outage.remove('a');
    await outage.at(recoveryMs);
    await outage.service.world.run(outage.call(b));
    await outage.expect('b');
  });

  test('a run starts if only one of three voters is lost', async () => {
    const outage = new Outage();
    await outage.form('abc');
    await outage.at(-10_000);
    outage.network.silence('a', 'b', 'c');
    outage.network.silence('b', 'c');
    await outage.at(10_000);
    outage.remove('a');
    await outage.at(20_000);
    outage.network.mend('b', 'c');
    await outage.expect('b');
  });

  test('a run starts after a cold start beside a slow new peer', async () => {
    const outage = new Outage();
    await outage.at(-10_000);
    outage.network.silence('a', 'b');
    outage.scheduleOn(await outage.service.start('a'));
    await outage.service.start('b');
    await outage.at(10_000);
    outage.network.mend('a', 'b');
    await outage.expect('a');
  });

  test('a run starts after a cold start beside an unresponsive extra address', async () => {
    const outage = new Outage();
    await outage.at(-1_000);
    outage.service.extra.push('ipv6:7400');
    outage.network.silence('a', 'ipv6');
    outage.scheduleOn(await outage.service.start('a'));
    await outage.expect('a');
  });

  test('a run starts if the voter hangs and is killed', () =>
    pausedVoter(async ({ sim }, id) => {
      sim.node(id).crash();
    }));

  test('a run starts if the voter resumes after a long pause', () =>
    pausedVoter(async ({ sim }, id) => {
      await sim.sleep(40_000);
      sim.node(id).resume();
    }));
});
