/**
 * Logs the progress of a rolling update that changes the mesh options, and warns if it stalls. The
 * core has no output for other peers' desired configurations, so this file polls once a second, but
 * only while the mesh differs from this peer's options.
 */

import type { WishView } from '../../protocol/change/fixed-ids.ts';
import { isBootstrapped } from '../../protocol/model/configuration.ts';
import type { PeerId } from '../../protocol/model/ids.ts';
import type { RolloutStatus } from '../api/status.ts';
import { describeMs } from '../api/words.ts';
import type { SharedContext } from '../driver/core-context.ts';
import { Reminder } from '../events/reminder.ts';
import type { Timer } from '../runtime/runtime.ts';
import { differencesFromDesired, type RolloutSources, rolloutOf } from './rollout.ts';

const pollIntervalMs = 1_000;

/**
 * Delays before a warning. They must outlast a normal wait: restarting one voter can block a peer
 * briefly, and a slow rolling update takes minutes.
 */
const warnAfterMs = { blocking: 30_000, other: 600_000 } as const;

export class RolloutWatch {
  readonly #context: SharedContext;
  readonly #view: () => WishView | null;
  #timer: Timer | undefined;
  #wasInForce = false;
  /** The voters in the most recent bootstrapped state. */
  #voters: readonly PeerId[] = [];
  readonly #removed = new Set<PeerId>();
  #logged: string | null = null;
  /** The current wait. A new one begins whenever `blocking` changes. */
  #wait: { readonly blocking: boolean; readonly reminder: Reminder } | null = null;

  constructor(context: SharedContext, view: () => WishView | null) {
    this.#context = context;
    this.#view = view;
  }

  status(): RolloutStatus | null {
    const sources = this.#sources();
    return sources && rolloutOf(sources);
  }

  /** Returns why the mesh options block this peer, as a clause to end a sentence, or `null`. */
  whyBlocked(): string | null {
    const status = this.status();
    if (!status?.blocking) return null;
    return status.message.charAt(0).toLowerCase() + status.message.slice(1, -1);
  }

  /** Called when the state of the mesh or of a voter changes. */
  onStateChange(): void {
    const sources = this.#sources();
    if (sources === null) return;
    const { configuration } = sources.state;
    const differs = differencesFromDesired(sources).length > 0;
    if (isBootstrapped(sources.state)) {
      this.#wasInForce ||= !differs;
      for (const voter of this.#voters) this.#removed.add(voter);
      for (const voter of configuration.voters) this.#removed.delete(voter);
      // With `members: false`, all removed voters have left. Forget their IDs, because a peer that
      // returns with one of them may be a newly added voter.
      if (!configuration.members) this.#removed.clear();
      this.#voters = configuration.voters;
    }
    const hasUndesiredMembers = configuration.members && !sources.view.wish.members;
    if (!differs && !hasUndesiredMembers && rolloutOf(sources) === null) return;
    this.#timer ??= this.#context.runtime.setTimer(pollIntervalMs, () => this.#poll());
  }

  close(): void {
    this.#timer?.cancel();
    this.#wait?.reminder.cancel();
  }

  #sources(): RolloutSources | null {
    const { lifecycle, mesh, options } = this.#context;
    const view =
      lifecycle.state === 'closing' || lifecycle.state === 'closed' ? null : this.#view();
    const history = { wasInForce: this.#wasInForce, removed: this.#removed };
    return view && { id: options.id, view, state: mesh.state, ...history };
  }

  #poll(): void {
    this.#timer = undefined;
    this.onStateChange();
    const status = this.status();
    if (status !== null && status.message !== this.#logged) {
      const { code, waitingFor } = status;
      this.#context.log.write('info', status.message, { rollout: code, waitingFor });
    }
    this.#logged = status?.message ?? null;
    if (status?.blocking === this.#wait?.blocking) return;
    this.#wait?.reminder.cancel();
    this.#wait = status && { blocking: status.blocking, reminder: this.#startReminder(status) };
  }

  #startReminder({ blocking }: RolloutStatus): Reminder {
    const { runtime, warnings } = this.#context;
    return new Reminder(runtime, [warnAfterMs[blocking ? 'blocking' : 'other']], (lastedMs) => {
      const status = this.status();
      // The wait may have ended since the last poll.
      if (status?.blocking !== blocking) return;
      const message = `${status.message} This peer has been waiting for ${describeMs(lastedMs)}.`;
      warnings.warn({ type: 'mesh-options', message });
    });
  }
}
