/**
 * Whether a peer is ready, and the calls that wait for that. It is while a quorum of voters votes,
 * and this peer too if it is a voter: who restarts voters one after the other waits for `ready`.
 */

import { votersForAll } from '../../protocol/model/groups.ts';
import { signalIn } from '../options/call-checks.ts';
import type { ResolvedOptions } from '../options/resolve-options.ts';
import { listen } from '../runtime/listen.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Log } from './log.ts';
import type { VoterView } from './missing-quorum.ts';
import { describeMissing, describeMs } from './missing-quorum.ts';
import { QuorumWatch } from './quorum-watch.ts';
import { noQuorumWarning, type Warner } from './warnings.ts';

/** One call of `ready()`. */
interface Waiter {
  readonly resolve: () => void;
  readonly reject: (reason: unknown) => void;
}

/** What a peer needs to be ready. */
interface Needs {
  /** A quorum of voters votes, for every name. */
  readonly quorum: boolean;
  /** This peer votes, or is no voter. */
  readonly ownVote: boolean;
  /** This peer can write its state file, or has none. */
  readonly stateFile: boolean;
}

export interface ReadinessSetup {
  readonly options: ResolvedOptions;
  readonly runtime: Runtime;
  readonly log: Log;
  readonly warner: Warner;
  /** All voters, as this peer sees them now. */
  readonly voters: () => readonly VoterView[];
  /** Where this peer listens; `''` while the server that it shares does not listen. */
  readonly url: () => string | null;
}

export class Readiness {
  readonly #setup: ReadinessSetup;
  readonly #watch: QuorumWatch;
  readonly #waiters = new Set<Waiter>();
  #needs: Needs;
  #present = false;
  #wasPresent = false;

  constructor(setup: ReadinessSetup) {
    const { log, options, runtime, warner } = setup;
    this.#setup = setup;
    this.#needs = {
      quorum: false,
      ownVote: !options.mesh.voters.includes(options.id),
      stateFile: true,
    };
    this.#watch = new QuorumWatch(runtime, {
      onMissing: () => {
        const { quorum } = options.mesh;
        const isFirst = !this.#wasPresent && !this.#awaitsServer;
        const why = this.#whyNot();
        warner.warn(noQuorumWarning({ why, voters: setup.voters(), quorum, isFirst }));
      },
      // A log that shows the warning also shows this line, because both have the same level.
      onBack: (ms) => {
        const absence = `${describeMs(ms)} without a quorum of voters`;
        log.write('warn', `Locks can be granted now, after ${absence}.`);
      },
    });
  }

  /** `starting` until it was ready once. */
  get state(): 'starting' | 'ready' | 'unready' {
    if (this.#present) return 'ready';
    return this.#wasPresent ? 'unready' : 'starting';
  }

  /** @returns whether the peer has become ready, or no longer is */
  set(changed: Partial<Needs>): boolean {
    this.#needs = { ...this.#needs, ...changed };
    this.#watch.set(this.#needs.quorum);
    const { ownVote, quorum, stateFile } = this.#needs;
    const present = quorum && ownVote && stateFile;
    if (present === this.#present) return false;
    this.#present = present;
    this.#wasPresent ||= present;
    if (present) this.#settle((waiter) => waiter.resolve());
    return true;
  }

  /** It will not be ready any more. */
  fail(error: unknown): void {
    this.#watch.close();
    this.#settle((waiter) => waiter.reject(error));
  }

  /**
   * Rejects with the reason of `options.signal`, to which it adds a cause, or with what `fail` is
   * told.
   *
   * @throws `TypeError` for impossible options
   */
  wait(options: unknown): Promise<void> {
    const signal = signalIn(options, 'wait until ready');
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    if (this.#present) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const stopListening = listen(signal, (reason) => {
        this.#waiters.delete(waiter);
        this.#explain(reason);
        waiter.reject(reason);
      });
      const waiter: Waiter = {
        resolve: () => {
          stopListening?.();
          resolve();
        },
        reject: (reason) => {
          stopListening?.();
          reject(reason);
        },
      };
      this.#waiters.add(waiter);
    });
  }

  /** Whether the application has not yet made the HTTP server listen that this peer shares. */
  get #awaitsServer(): boolean {
    return !this.#wasPresent && this.#setup.url() === '';
  }

  #whyNot(): string {
    const { options, voters } = this.#setup;
    const { mesh } = options;
    if (this.#awaitsServer) {
      const cause = 'the HTTP server in listen.server does not listen yet';
      return `${cause}. Call its listen() before ready()`;
    }
    return describeMissing({
      needed: votersForAll(mesh),
      voters: voters(),
      hasMembers: mesh.members,
    });
  }

  /** `AbortSignal.timeout()` makes an error that says nothing of the peer. Others stay as are. */
  #explain(reason: unknown): void {
    if (!(reason instanceof DOMException) || Object.hasOwn(reason, 'cause')) return;
    const value = new Error(`Peer ${this.#setup.options.id} is not ready: ${this.#whyNot()}`);
    Object.defineProperty(reason, 'cause', { value, configurable: true, writable: true });
  }

  #settle(how: (waiter: Waiter) => void): void {
    const waiters = [...this.#waiters];
    this.#waiters.clear();
    for (const waiter of waiters) how(waiter);
  }
}
