/**
 * Every instance calls a job for each fire, and one of them runs the work (section 15).
 *
 *     singleton ─▶ begin ─▶ the call's turn ─▶ Decision ──a Run──▶ work ─▶ the end of the run
 *                                                 └──the record has the fire──▶ undefined
 *
 * This file puts the calls of one peer in order. decision.ts has the steps of one call among those
 * of all peers, job-call.ts interprets the record, and run.ts has the locks of the work.
 */

import { Table } from '../../protocol/collections/table.ts';
import { hashOfText } from '../../protocol/model/hash.ts';
import { nameBytesMax } from '../../protocol/model/resources.ts';
import type { LeaderWork } from '../api/election.ts';
import { LockLostError } from '../api/errors.ts';
import type { Lock } from '../api/lock.ts';
import type { SingletonFire } from '../api/singleton.ts';
import { unawaited } from '../events/unawaited.ts';
import { maxHoldOf } from '../locks/lock-request.ts';
import {
  flagOf,
  isRecord,
  lockName,
  msOf,
  type NameKind,
  nameOf,
  recordOf,
  refuse,
  requireWork,
} from '../options/checks.ts';
import { wait } from '../runtime/wait.ts';
import { CallTally } from './call-tally.ts';
import { type Decided, Decision } from './decision.ts';
import { aheadMsMax, fireOf } from './fire.ts';
import { createCall, type FireOfJob, type JobCall } from './job-call.ts';
import { futureWarning } from './job-warnings.ts';
import { type JobContext, keptMs } from './record-access.ts';
import { type Run, RunLocks } from './run.ts';

const act = 'create a singleton';

const checkEveryMsMin = 100;

/** Room in a lock's name for `@` and the time of a fire. */
const fireBytesMax = 32;

const firedName: NameKind = Object.freeze({
  ...lockName,
  act,
  bytesMax: nameBytesMax - fireBytesMax,
});

const withFire: NameKind = Object.freeze({
  ...lockName,
  act: 'run',
  what: 'the combined job name and occurrence ID',
});

/** `size` undecided calls are a burst. */
const burst = { size: 16, checkEveryMs: 25, waitMsMax: 2_000 };

export class Jobs {
  readonly context: JobContext;
  readonly #locks: RunLocks;
  /** By the name of the job, because a program may make its singleton anew for each fire. */
  readonly #tallies = new Table<string, CallTally>();
  /** The latest undecided call of this peer, by the name of its record. */
  readonly #latest = new Map<string, Promise<Decided>>();
  /** The records of the present burst, and the end of its wait. */
  #burst: { readonly names: string[]; readonly end: Promise<void> } | null = null;

  constructor(context: JobContext) {
    this.context = context;
    this.#locks = new RunLocks(context);
  }

  /** `peer.singleton` with `per: 'fire'`. @throws `TypeError` for an invalid name or option */
  singleton<T>(name: string, work: (lock: Lock) => T, options: object): SingletonFire<T> {
    const { core, mesh, runtime } = this.context;
    const raw = recordOf(options, { act, known: ['maxHold', 'overlap', 'per', 'remember'] });
    const { overlap = true, remember = mesh.options.leaseMs } = raw;
    const rememberMs = keptMs(msOf(remember, 'remember', act));
    const job = {
      name: nameOf(name, firedName),
      rememberMs,
      overlap: flagOf(overlap, 'overlap', act),
      maxHoldMs: maxHoldOf(raw.maxHold, act),
    };
    // A pause that the peer misses makes a run look too old, so it must be short (rule 15.4).
    const checkEveryMs = rememberMs === 0 ? Infinity : Math.max(checkEveryMsMin, rememberMs / 4);
    core.driver.checkPauses(checkEveryMs);
    return (given) =>
      unawaited(async (): Promise<Awaited<T> | undefined> => {
        core.driver.checkPauses(checkEveryMs);
        const fire = fireOf(given, runtime.wall());
        const lockName = fire.kind === 'untimed' ? name : nameOf(`${name}@${fire.value}`, withFire);
        let working: Promise<Awaited<T>> | undefined;
        await this.begin({ job, fire, lockName }, (run) => {
          working = this.#work(run, work, job.maxHoldMs);
        });
        return working;
      });
  }

  /**
   * @param onRun called as soon as the fire is won, before other work can close the peer
   * @returns `null` if this call must not run the fire
   */
  begin(of: FireOfJob, onRun: (run: Run) => void = () => {}): Promise<Run | null> {
    return this.context.calls.drain.include(this.#decide(of, onRun));
  }

  async #decide(of: FireOfJob, onRun: (run: Run) => void): Promise<Run | null> {
    const { calls, runtime, warner } = this.context;
    const { fire, job } = of;
    if (fire.kind !== 'untimed' && typeof fire.value === 'number') {
      if (fire.value > runtime.wall() + aheadMsMax)
        warner.warnSeldom(futureWarning(job.name, fire), job.name);
    }
    const call = createCall(this.context, of, this.#useTally(job.name));
    const decision = new Decision(this.context, call, { locks: this.#locks, onRun });
    const isAdmitted = calls.admits();
    const turn = isAdmitted ? this.#queue(call) : undefined;
    const attempt = turn ? decision.attemptAfter(turn) : decision.attempt(false);
    if (isAdmitted) this.#latest.set(call.recordName, attempt);
    let decided: Decided;
    try {
      decided = await attempt;
    } finally {
      if (this.#latest.get(call.recordName) === attempt) this.#latest.delete(call.recordName);
    }
    if (typeof decided !== 'string') return decided;
    // This call will still account for a run, so its peer is not behind meanwhile (rule 15.10).
    call.tally.waitingCalls += 1;
    return decision.attemptAfterEndOf(decided).finally(() => {
      call.tally.waitingCalls -= 1;
    });
  }

  /** The call rejects at once if the lock ends. Without `maxHold`, only the work ends the run. */
  async #work<T>(run: Run, work: (lock: Lock) => T, maxHoldMs: number): Promise<Awaited<T>> {
    let hasStarted = false;
    const reported = async (lock: Lock): Promise<Awaited<T>> => {
      hasStarted = true;
      let hasReturned = false;
      try {
        const result = await work(lock);
        hasReturned = true;
        return result;
      } finally {
        run.end(hasReturned ? 'succeeded' : 'failed');
      }
    };
    try {
      return await this.context.calls.scope.run(run.lock, reported);
    } finally {
      const isCut = maxHoldMs < Infinity && run.lock.grant.state instanceof LockLostError;
      if (!hasStarted || isCut) run.end('failed');
    }
  }

  /** @returns what the call waits for. A tally needs the calls of its peer in their order. */
  #queue({ fire, recordName, start }: JobCall): Promise<unknown> | undefined {
    if (this.context.life.state !== 'open') return this.#latest.get(recordName);
    // Texts often come as a steady stream of events. An old peer's lock may end during a wait.
    const isBurst = this.#latest.size >= burst.size && fire.kind !== 'text' && !start.hasOldPeer;
    return this.#latest.get(recordName) ?? (isBurst ? this.#joinBurst(recordName) : undefined);
  }

  /**
   * Of many jobs that are due together, each voter begins with its own share, and looks at the
   * others afterwards. Most have run by then, so the instances do not compete (rule 15.11).
   */
  #joinBurst(name: string): Promise<void> {
    const { core, options } = this.context;
    const voters = core.driver.node.voters.votersOf(name);
    const isOwn = voters[(hashOfText(name) >>> 0) % voters.length] === options.id;
    if (!isOwn) this.#burst ??= { names: [], end: this.#untilUnlocked() };
    this.#burst?.names.push(name);
    return (!isOwn && this.#burst?.end) || Promise.resolve();
  }

  /** A crashed holder keeps its locks for a lease, so this waits at most 1 ms for each job. */
  async #untilUnlocked(): Promise<void> {
    const { core, life, runtime } = this.context;
    for (let ms = burst.checkEveryMs; life.state === 'open'; ms += burst.checkEveryMs) {
      await wait({ runtime, ms: burst.checkEveryMs });
      const names = this.#burst?.names ?? [];
      // Counts the checks and not the clock, so that a busy peer waits longer.
      if (ms > Math.min(names.length, burst.waitMsMax)) break;
      const { queues } = core.driver.node.tables;
      if (!names.some((name) => queues.has(name))) break;
    }
    this.#burst = null;
  }

  /** Forgets the job that was called longest ago, if there are too many. */
  #useTally(job: string): CallTally {
    const tally = this.#tallies.delete(job) ?? new CallTally();
    this.#tallies.set(job, tally);
    this.#tallies.keepNewest(this.context.options.limits.recordsMax);
    return tally;
  }
}

/** Whether `per` is `always`. @throws `TypeError` for an invalid `work` or `per` */
export function isStanding(work: unknown, options: unknown): work is LeaderWork<unknown> {
  requireWork(work, act);
  const per = isRecord(options) ? options.per : options;
  if (per !== 'fire' && per !== 'always') {
    refuse(act, `the "per" option must be 'fire' or 'always'`, per);
  }
  return per === 'always';
}
