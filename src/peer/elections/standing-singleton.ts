/**
 * Implements a singleton with `per: 'always'`. The instance that holds the lock runs the work,
 * which is restarted whenever it finishes.
 */

import type { LeaderCallback } from '../api/election.ts';
import type { RunningSingleton } from '../api/singleton.ts';
import { describeNames } from '../api/words.ts';
import type { BackoffRange } from '../connections/backoff.ts';
import { traceRun } from '../events/tracing.ts';
import { singletonWarning } from '../events/warnings.ts';
import type { ClaimRequest } from '../locks/lock-request.ts';
import { bindMethods } from '../runtime/bind-methods.ts';
import { runHoldingNothing } from '../runtime/reentrancy.ts';
import { Campaign, type CampaignContext, type WorkRecord } from './campaign.ts';

/** Backoff between runs. Another instance may take over in the meantime. */
const restartBackoff: BackoffRange = { firstMs: 100, maxMs: 10_000 };

export interface Worker {
  readonly work: LeaderCallback<unknown>;
  readonly record: WorkRecord;
}

export class StandingSingleton implements RunningSingleton {
  readonly name: string;
  readonly #context: CampaignContext;
  readonly #campaign: Campaign;
  /** Resolves once the work has stopped permanently on this instance. Never rejects. */
  readonly ended: Promise<void>;

  constructor(context: CampaignContext, claim: ClaimRequest, worker: Worker) {
    this.name = claim.resources[0]?.name ?? '';
    bindMethods<RunningSingleton>(this, ['stop']);
    this.#context = context;
    this.#campaign = new Campaign(context, claim, 'singleton');
    this.ended = runHoldingNothing(() => this.#run(worker));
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
    const { options, runtime, warner } = this.#context;
    let startedAt = 0;
    const timed: LeaderCallback<unknown> = (term, lock) => {
      startedAt = runtime.monotonic();
      const trace = { peer: options.id, name: this.name, kind: 'worker', signal: term } as const;
      return traceRun(trace, () => work(term, lock));
    };
    let attempts = 0;
    try {
      for (;;) {
        const outcome = await this.#campaign.lead(timed, record);
        if (outcome.state === 'over') continue;
        if (outcome.state === 'threw') warner.warn(singletonWarning(this.name, outcome.error));
        const ranLong = runtime.monotonic() - startedAt >= restartBackoff.maxMs;
        attempts = ranLong ? 1 : attempts + 1;
        await this.#campaign.pause(restartBackoff, attempts);
      }
    } catch {
      // The singleton was stopped, or the peer has closed. The peer reports its own failures.
    }
  }
}
