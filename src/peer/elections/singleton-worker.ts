/**
 * Implements a singleton with `per: 'always'`. The instance that holds the lock runs the work,
 * which is restarted whenever it finishes.
 */

import type { LeaderCallback } from '../api/election.ts';
import type { RunningSingleton } from '../api/singleton.ts';
import { describeNames } from '../api/words.ts';
import { traceRun } from '../events/tracing.ts';
import { singletonWarning } from '../events/warnings.ts';
import type { ClaimRequest } from '../locks/lock-request.ts';
import { bindMethods } from '../runtime/bind-methods.ts';
import { runHoldingNothing } from '../runtime/reentrancy.ts';
import { Campaign, type CampaignContext, restartBackoff, type WorkRecord } from './campaign.ts';

export interface Worker {
  readonly work: LeaderCallback<unknown>;
  readonly record: WorkRecord;
}

/** A worker's run on this instance, for the monitoring tools. */
export interface WorkerRun {
  readonly token: number;
  /** Start time, on the wall clock. */
  readonly startedAt: number;
  /** `null` until the work has returned. */
  readonly tookMs: number | null;
}

export class SingletonWorker implements RunningSingleton {
  readonly name: string;
  readonly #context: CampaignContext;
  readonly #campaign: Campaign;
  /** Resolves once the work has stopped permanently on this instance. Never rejects. */
  readonly ended: Promise<void>;
  #lastRun: WorkerRun | null = null;
  #failures = 0;

  constructor(context: CampaignContext, claim: ClaimRequest, worker: Worker) {
    this.name = claim.resources[0]?.name ?? '';
    bindMethods<RunningSingleton>(this, ['stop']);
    this.#context = context;
    this.#campaign = new Campaign(context, claim, 'singleton');
    this.ended = runHoldingNothing(() => this.#run(worker));
  }

  /** The run that holds the lock, or the run that has returned and is waiting for its restart. */
  get currentRun(): WorkerRun | null {
    return this.#lastRun?.tookMs === null && !this.#campaign.leads ? null : this.#lastRun;
  }

  /** Number of runs that have thrown on this instance. */
  get failures(): number {
    return this.#failures;
  }

  async stop(): Promise<void> {
    this.end(new DOMException(`Stopped ${describeNames([this.name])}`, 'AbortError'));
    if (!this.#campaign.isWithin) await this.ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  end(reason: unknown): void {
    this.#campaign.stop(reason);
  }

  async #run({ record, work }: Worker): Promise<void> {
    const { options, runtime, warnings } = this.#context;
    let startedAt = 0;
    const timed: LeaderCallback<unknown> = (term) => {
      const { signal, token } = term;
      startedAt = runtime.monotonic();
      this.#lastRun = { token, startedAt: Math.floor(runtime.wall()), tookMs: null };
      const trace = { peer: options.id, name: this.name, kind: 'worker', signal } as const;
      return traceRun(trace, () => work(term));
    };
    let attempts = 0;
    try {
      for (;;) {
        const outcome = await this.#campaign.lead(timed, record);
        if (outcome.state === 'over') continue;
        const tookMs = Math.floor(runtime.monotonic() - startedAt);
        if (outcome.state === 'threw') {
          this.#failures++;
          warnings.warn(singletonWarning(this.name, outcome.error));
        } else this.#lastRun &&= { ...this.#lastRun, tookMs };
        attempts = tookMs >= restartBackoff.maxMs ? 1 : attempts + 1;
        await this.#campaign.pause(restartBackoff, attempts);
        this.#lastRun = null;
      }
    } catch {
      // The singleton was stopped, or the peer has closed. The peer reports its own failures.
    }
  }
}
