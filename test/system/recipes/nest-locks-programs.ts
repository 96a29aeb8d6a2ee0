/** The code that nest-locks.ts adds to the recipe. It needs Nest's packages and decorators. */

/** A line in the file that all instances append to. */
export interface Note {
  readonly type:
    | 'acquired'
    | 'held'
    | 'began'
    | 'finished'
    | 'rejected'
    | 'settled'
    | 'warning'
    | 'fault';
  /** The lock's key, or the name of the job, error or warning. */
  readonly key: string;
  readonly token: number;
  /** For `held`, this is read before the check, so a pause in between raises no false alarm. */
  readonly at: number;
  readonly pid: number;
}

/** An instance causes its own fault on these signals, never between a grant and its note. */
export const faultSignals = { pause: 'SIGUSR2', kill: 'SIGHUP' } as const;

/** An election, three jobs, and two locks from `acquire`. Each notes when its lock is held. */
export const providers: string = `
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Inject, Injectable } from '@nestjs/common';
import { LeaderElection, Lock, Locks, LocksContext } from '@nestjs/locks';
import { OnOneInstance, WithoutOverlapping } from '@nestjs/locks';
import { Cron, Interval } from '@nestjs/schedule';
import type { Peer } from 'lockmesh';
import { PEER } from './locks.module.js';

function note(type: string, key = '', token = 0, at = Date.now()) {
  appendFileSync('notes', JSON.stringify({ type, key, token, at, pid: process.pid }) + '\\n');
}

function fault(signal: string) {
  note('fault');
  process.kill(process.pid, signal);
}
process.on('${faultSignals.pause}', () => fault('SIGSTOP'));
process.on('${faultSignals.kill}', () => fault('SIGKILL'));

const watched = new Set<Lock>();
function watch(lock: Lock | null | undefined) {
  if (!lock || watched.has(lock)) return;
  watched.add(lock);
  note('acquired', lock.key, lock.fencingToken);
}
setInterval(() => {
  const at = Date.now();
  for (const lock of watched) if (lock.held) note('held', lock.key, lock.fencingToken, at);
}, 50);

@Injectable()
@LeaderElection('leader')
class Leader {
  onLeadershipAcquired(lock: Lock) {
    watch(lock);
  }
}

@Injectable()
class Jobs {
  constructor(private readonly context: LocksContext) {}

  @Cron('* * * * * *') @OnOneInstance()
  owned() {
    return this.run('owned');
  }
  @Cron('* * * * * *') @WithoutOverlapping()
  serial() {
    return this.run('serial');
  }
  @Cron('* * * * * *') @OnOneInstance() @WithoutOverlapping()
  both() {
    return this.run('both');
  }
  async run(job: string) {
    watch(this.context.lock);
    note('began', job);
    await sleep(1_500); // longer than the period
    if (this.context.lock?.held) note('finished', job);
  }
}

@Injectable()
class Callers {
  constructor(private readonly locks: Locks, @Inject(PEER) private readonly peer: Peer) {
    peer.on('warning', ({ type }) => note('warning', type));
  }

  @Interval(200)
  poll() {
    const onError = (error: Error) => note('rejected', error.name);
    this.locks.acquire('report').then(watch, onError);
    // A store that accepted Nest's default ttl would give this lock two holders in the pause.
    this.locks.acquire('default ttl', { ttl: '30s' }).then(watch, onError);
    const { change, voters } = this.peer.status();
    if (!change && voters.filter(({ state }) => state === 'voting').length === 3) note('settled');
  }
}

export const providers = [Leader, Jobs, Callers];`;

/** Nest's contract suite, and the losses that only the clock reports in time. */
export const contract = `
import assert from 'node:assert/strict';
import { Locks, LocksEvents, LocksStorage } from '@nestjs/locks';
import { lockStoreContract } from '@nestjs/locks/testing';
import { createPeer, type Peer } from 'lockmesh';
import { meshClock, meshStore } from './nest-locks.js';

async function failuresOn(peer: Peer) {
  const cases = lockStoreContract(() => meshStore(peer), { concurrent: true });
  assert.equal(cases.length, 16);
  const errors = await Promise.all(cases.map(({ run }) => run().catch((error: Error) => error)));
  return errors.filter((error) => error !== undefined);
}

function locksOn(peer: Peer) {
  const storage = new LocksStorage();
  storage.registerSource(meshStore(peer));
  return new Locks(storage, new LocksEvents(), { clock: meshClock });
}

const standalone = await createPeer();
assert.deepEqual(await failuresOn(standalone), []);

const options = { allowSteal: true, discover: process.cwd() + '/contract', lease: 90_000 };
const [a, b, c] = await Promise.all([1, 2, 3].map(() => createPeer(options)));
await Promise.all([a, b, c].map((peer) => peer.ready()));
assert.match((await failuresOn(a)).join('\\n'), /^RangeError: .* ttl \\(2592000000 ms\\).*$/);

const stolen = await locksOn(b).acquire('stolen');
assert.equal(stolen?.held, true);
await c.acquire('nest:stolen', { steal: true });
assert.equal(stolen.held, false);

const revoked = await locksOn(b).acquire('revoked');
assert.equal(revoked?.held, true);
await b.close();
assert.equal(revoked.held, false);
process.exit();`;
