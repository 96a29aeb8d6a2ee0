/**
 * Work that only one instance of an application runs: a job of a scheduler, or work that always
 * runs.
 */

import { nameBytesMax } from '../../protocol/model/resources.ts';
import type { LeaderWork } from '../api/election.ts';
import type { Lock } from '../api/lock.ts';
import type { SingletonFire } from '../api/singleton.ts';
import { unawaited } from '../events/unawaited.ts';
import {
  flagOf,
  lockName,
  msOf,
  type NameKind,
  nameOf,
  recordOf,
  refuse,
  requireWork,
} from '../options/call-checks.ts';
import { isRecord } from '../options/option-checks.ts';
import { fireOf } from './fire.ts';
import type { Jobs } from './jobs.ts';
import type { JobsHost } from './record-access.ts';
import { keptMs } from './record-access.ts';
import type { Run } from './run.ts';

export class Singletons {
  readonly #host: JobsHost;
  readonly #jobs: Jobs;

  constructor(host: JobsHost, jobs: Jobs) {
    this.#host = host;
    this.#jobs = jobs;
  }

  /** @throws `TypeError` for an invalid name, function or option */
  singleton<T>(name: string, work: (lock: Lock) => T, options: object): SingletonFire<T> {
    const { core, mesh, runtime } = this.#host;
    const raw = recordOf(options, { act, known: ['overlap', 'per', 'remember'] });
    const { overlap = true, remember = mesh.options.leaseMs } = raw;
    const rememberMs = keptMs(msOf(remember, 'remember', act));
    const job = {
      name: nameOf(name, firedName),
      rememberMs,
      overlap: flagOf(overlap, 'overlap', act),
    };
    // A pause that the peer misses makes a run look too old, so it must be short (rule 15.4).
    const checkEveryMs = rememberMs === 0 ? Infinity : Math.max(checkEveryMsMin, rememberMs / 4);
    core.driver.checkPauses(checkEveryMs);
    return (given) =>
      unawaited(async (): Promise<Awaited<T> | undefined> => {
        core.driver.checkPauses(checkEveryMs);
        const fire = fireOf(given, runtime.wall());
        const lockName = fire.kind === 'untimed' ? name : nameOf(`${name}@${fire.value}`, withFire);
        const run = await this.#jobs.begin({ job, fire, lockName });
        return run === null ? undefined : this.#work(run, work);
      });
  }

  /** The call rejects at once if the lock ends. The run ends only with its work. */
  async #work<T>(run: Run, work: (lock: Lock) => T): Promise<Awaited<T>> {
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
      return await this.#host.calls.scope.run(run.lock, reported);
    } finally {
      if (!hasStarted) run.end('failed');
    }
  }
}

const act = 'make a singleton';

const checkEveryMsMin = 100;

/** Room in a lock's name for `@` and the time of a fire. */
const fireBytesMax = 32;

const firedName: NameKind = Object.freeze({
  ...lockName,
  act,
  bytesMax: nameBytesMax - fireBytesMax,
});

const withFire: NameKind = Object.freeze({ ...lockName, act: 'run', what: 'name and fire' });

/** Whether `per` is `always`. @throws `TypeError` for an invalid `work` or `per` */
export function isStanding(work: unknown, options: unknown): work is LeaderWork<unknown> {
  requireWork(work, act);
  const per = isRecord(options) ? options.per : options;
  if (per !== 'fire' && per !== 'always') refuse(act, "per must be 'fire' or 'always'", per);
  return per === 'always';
}
