/**
 * Warns if a leader's work keeps returning soon after it starts. Such work usually starts a client
 * in the background, and does not wait for the signal.
 */

import { Table } from '../../protocol/collections/table.ts';
import { describeMs, describeNames } from '../api/words.ts';
import type { PeerContext } from '../driver/peer-context.ts';
import type { CampaignKind } from './term.ts';

/** Longest run that counts as an early return. Joining a Kafka consumer group takes about 3 s. */
const earlyMsMax = 5_000;

/** Maximum gap within a series of early returns. Longer gaps suggest an intended periodic task. */
const intervalMsMax = 60_000;

/** Number of early returns in a series that cause the warning. */
const warnAtCount = 3;

/** Maximum number of names to track. */
const namesMax = 1_000;

export class EarlyReturns {
  readonly #context: Pick<PeerContext, 'runtime' | 'warnings'>;
  readonly #streaks = new Table<string, { readonly count: number; readonly lastAt: number }>();
  readonly #warned = new Set<string>();

  constructor(context: Pick<PeerContext, 'runtime' | 'warnings'>) {
    this.#context = context;
  }

  /** Counts work that began at `startedAt`, and has returned before its signal aborted. */
  onReturned(name: string, kind: CampaignKind, startedAt: number): void {
    const now = this.#context.runtime.monotonic();
    const streak = this.#streaks.delete(name);
    if (now - startedAt > earlyMsMax || this.#warned.has(name)) return;
    const count = streak && now - streak.lastAt <= intervalMsMax ? streak.count + 1 : 1;
    if (count < warnAtCount) {
      this.#streaks.set(name, { count, lastAt: now });
      this.#streaks.keepNewest(namesMax);
    } else if (this.#warned.size < namesMax) {
      this.#warned.add(name);
      this.#warn(name, kind);
    }
  }

  #warn(name: string, kind: CampaignKind): void {
    const message =
      `The work function of the ${kind} ${describeNames([name])} keeps returning less than ` +
      `${describeMs(earlyMsMax)} after it starts. Each return aborts its signal and releases the ` +
      'lock, so another instance can start the same work. To keep it running, loop until the ' +
      'signal aborts. If the function starts a client, wait for the signal to abort, and then ' +
      'stop the client before you return. For periodic work, use peer.schedule().';
    const job = kind === 'singleton' && { job: name };
    this.#context.warnings.warn({ type: 'early-return', message, ...job });
  }
}
