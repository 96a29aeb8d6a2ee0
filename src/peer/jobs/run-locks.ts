/** Takes the locks under which the work of a fire runs (rules 15.6, 15.8, 15.10). */

import { sharedOnly } from '../../protocol/model/resources.ts';
import type { ClaimRequest } from '../locks/lock-request.ts';
import type { FireOfJob } from './job-call.ts';
import { claimOn, type RecordHost } from './record-access.ts';
import { recordName } from './record-names.ts';
import { RunLock } from './run-lock.ts';

export type Taken =
  /** Another claim holds the lock of the fire, which has this name. */
  | { readonly state: 'busy'; readonly name: string }
  /** `main` is the lock for the work; `null` if the job must not overlap, and still runs. */
  | {
      readonly state: 'held';
      readonly ofFire: RunLock | null;
      readonly main: RunLock | null;
      /** Ends the work under both locks. */
      end(): void;
    };

export class RunLocks {
  readonly #host: RecordHost;
  /** The runs of this peer that have no time share one lock for each job. */
  readonly #untimed = new Map<string, RunLock>();

  constructor(host: RecordHost) {
    this.#host = host;
  }

  async take(call: FireOfJob, hasOldPeer: boolean): Promise<Taken> {
    const { fire, job, lockName } = call;
    const isUntimed = fire.kind === 'untimed';
    const name = isUntimed && !hasOldPeer ? recordName('run', job.name) : lockName;
    let ofFire: RunLock | null = null;
    if (job.overlap || name === lockName) {
      ofFire = await (isUntimed ? this.#share(name, lockName) : this.#try(claimOfFire(call)));
      if (ofFire === null) return { state: 'busy', name };
    }
    try {
      const ofJob = job.overlap
        ? null
        : await this.#try(claimOn(recordName('running', job.name), lockName));
      const end = (): void => {
        ofFire?.end();
        ofJob?.end();
      };
      return { state: 'held', ofFire, main: job.overlap ? ofFire : ofJob, end };
    } catch (error) {
      ofFire?.end();
      throw error;
    }
  }

  async #share(name: string, shownAs: string): Promise<RunLock | null> {
    const last = this.#untimed.get(name);
    if (last?.lock.held) return last.begin();
    const next = await this.#try(claimOn(name, shownAs), () => {
      if (this.#untimed.get(name)?.lock.held === false) this.#untimed.delete(name);
    });
    if (next !== null) this.#untimed.set(name, next);
    return next;
  }

  /** A draining peer still serves the claim, because its call has begun. */
  #try(claim: ClaimRequest, onOver?: () => void): Promise<RunLock | null> {
    const { calls, runtime } = this.#host;
    const tried = calls.obtain({ ...claim, patience: 'try', hasWaited: true }, true);
    return tried.then((lock) => lock && new RunLock(runtime, lock, onOver).begin());
  }
}

/** A name with two `@` may belong to two jobs. They share it, to keep older peers out (15.2). */
function claimOfFire({ fire, job, lockName }: FireOfJob): ClaimRequest {
  const claim = claimOn(lockName, lockName);
  if (fire.kind !== 'text' || lockName.split('@').length < 3) return claim;
  const name = recordName('run', `${job.name.length}:${lockName}`);
  return { ...claim, resources: [{ name, mode: 'exclusive' }, ...sharedOnly(claim.resources)] };
}
