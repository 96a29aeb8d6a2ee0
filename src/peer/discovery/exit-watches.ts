/**
 * Keeps a connection open to each voter whose link has timed out, in place of that link (rule 13.8).
 * The kernel of a hung process accepts the connection, and resets it when the process exits. A
 * firewall that begins to reject packets leaves it open.
 */

import type { PeerId } from '../../protocol/model/ids.ts';
import { Dial } from '../connections/dial.ts';
import type { SharedContext } from '../driver/core-context.ts';
import type { Timer } from '../runtime/runtime.ts';
import { urlAt } from './discovery-queries.ts';

/** A long hang fills the kernel's accept queue, so a later connection could not replace this one. */
const timeoutMs = 24 * 60 * 60_000;

/** Minimum time between two dials to a voter. */
const intervalMs = 1_000;

interface Watch {
  readonly url: string;
  dial?: Dial;
  timer?: Timer;
  /** Whether the other host closed the last accepted dial without a response. */
  wasReset: boolean;
}

export class ExitWatches {
  readonly #context: SharedContext;
  readonly #onCrash: (error: unknown) => void;
  readonly #watches = new Map<PeerId, Watch>();

  constructor(context: SharedContext, onCrash: (error: unknown) => void) {
    this.#context = context;
    this.#onCrash = onCrash;
  }

  /**
   * The voters whose hosts have reset a connection, and accepted none since. A slow process can
   * close a connection too, but its host accepts the next one.
   */
  get reset(): ReadonlySet<PeerId> {
    const reset = new Set<PeerId>();
    for (const [peer, { dial, wasReset }] of this.#watches) {
      if (wasReset && !dial?.connection.wasAccepted) reset.add(peer);
    }
    return reset;
  }

  /** Watches exactly these voters. @param voters their ids, by address */
  follow(voters: ReadonlyMap<string, PeerId>): void {
    for (const [peer, { dial, timer }] of this.#watches) {
      if ([...voters.values()].includes(peer)) continue;
      this.#watches.delete(peer);
      timer?.cancel();
      dial?.cancel();
    }
    for (const [address, peer] of voters) {
      if (this.#watches.has(peer)) continue;
      const watch = { url: urlAt(address, this.#context), wasReset: false };
      this.#watches.set(peer, watch);
      this.#dial(peer, watch).catch(this.#onCrash);
    }
  }

  close(): void {
    this.follow(new Map());
  }

  /** Dials until the address refuses. A slow voter may respond now, and hang again later. */
  async #dial(peer: PeerId, watch: Watch): Promise<void> {
    const { options, runtime } = this.#context;
    const redialAt = runtime.monotonic() + intervalMs;
    const timeouts = { timeoutMs, upgradeTimeoutMs: timeoutMs };
    const dial = new Dial(watch.url, { runtime, secrets: options.secrets, ...timeouts });
    watch.dial = dial;
    const failure = await dial.probe(peer);
    if (this.#watches.get(peer) !== watch || failure?.code === 'connection-refused') return;
    if (dial.connection.wasAccepted) watch.wasReset = failure?.code === 'closed';
    delete watch.dial;
    watch.timer = runtime.setTimer(Math.max(0, redialAt - runtime.monotonic()), () => {
      this.#dial(peer, watch).catch(this.#onCrash);
    });
  }
}
