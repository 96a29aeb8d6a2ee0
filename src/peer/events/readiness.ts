/**
 * A peer is ready while a quorum of voters votes. A voter must also vote itself, because a rolling
 * restart waits for `ready` before it stops the next voter.
 */

import { votersForAll } from '../../protocol/model/groups.ts';
import { signalIn } from '../options/call-checks.ts';
import type { CurrentMesh } from '../options/current-mesh.ts';
import type { ResolvedOptions } from '../options/resolve-options.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { Waiters } from '../runtime/wait.ts';
import type { Log } from './log.ts';
import type { VoterView } from './missing-quorum.ts';
import { describeMissing, describeMs } from './missing-quorum.ts';
import { QuorumWatch } from './quorum-watch.ts';
import { noQuorumWarning, type Warner } from './warnings.ts';

/** What a peer needs to be ready. */
interface Needs {
  /** A quorum of voters votes, for every name. */
  readonly quorum: boolean;
  /** This peer votes, or is no voter. */
  readonly ownVote: boolean;
  /** This peer can write its state file, or has none. */
  readonly stateFile: boolean;
  /** This peer has copied the records that it forgot, so the next voter may restart (14.5). */
  readonly records: boolean;
  /** With `discover`: the mesh has had all its voters since this peer came (rule 13.11). */
  readonly settled: boolean;
}

export interface ReadinessSetup {
  readonly options: ResolvedOptions;
  readonly mesh: CurrentMesh;
  readonly runtime: Runtime;
  readonly log: Log;
  readonly warner: Warner;
  /** All voters, as this peer sees them now. */
  readonly voters: () => readonly VoterView[];
  /** Where this peer listens; `''` while the server that it shares does not listen. */
  readonly url: () => string | null;
  /** What discovery waits for, or why the mesh options block this peer; otherwise `null`. */
  readonly whyNoMesh: () => string | null;
}

export class Readiness {
  readonly #setup: ReadinessSetup;
  readonly #watch: QuorumWatch;
  readonly #waiters = new Waiters();
  #needs: Needs;
  #isReady = false;
  #wasReady = false;

  constructor(setup: ReadinessSetup) {
    const { log, options, runtime, warner } = setup;
    this.#setup = setup;
    this.#needs = {
      quorum: false,
      ownVote: !options.mesh.voters.includes(options.id),
      stateFile: true,
      records: true,
      settled: true,
    };
    this.#watch = new QuorumWatch(runtime, {
      onMissing: () => {
        const { quorum } = setup.mesh.options;
        const isFirst = !this.#wasReady && !this.#awaitsServer;
        const why = this.#whyNot();
        // The advice about single voters is for fixed voters, unless `why` has its own.
        const hasAdvice = options.discovery !== null || setup.whyNoMesh() !== null;
        const voters = hasAdvice ? [] : setup.voters();
        warner.warn(noQuorumWarning({ why, voters, quorum, isFirst }));
      },
      // A log that shows the warning also shows this line, because both have the same level.
      onBack: (ms) => {
        const absence = `${describeMs(ms)} without a quorum of voters`;
        log.write('warn', `Locks can be granted now, after ${absence}.`);
      },
    });
  }

  /** `starting` until the peer is ready for the first time. */
  get state(): 'starting' | 'ready' | 'unready' {
    if (this.#isReady) return 'ready';
    return this.#wasReady ? 'unready' : 'starting';
  }

  get isCopying(): boolean {
    return !this.#needs.records;
  }

  /** Whether the peer only waits for a settled mesh. */
  get isSettling(): boolean {
    const { ownVote, quorum, records, settled } = this.#needs;
    return quorum && ownVote && records && !settled;
  }

  /** Returns whether the readiness changed. */
  set(changed: Partial<Needs>): boolean {
    this.#needs = { ...this.#needs, ...changed };
    this.#watch.set(this.#needs.quorum);
    const { ownVote, quorum, records, settled, stateFile } = this.#needs;
    const isReady = quorum && ownVote && stateFile && records && settled;
    if (isReady === this.#isReady) return false;
    this.#isReady = isReady;
    this.#wasReady ||= isReady;
    if (isReady) this.#waiters.resolve();
    return true;
  }

  /** Rejects all waiters, because the peer will never be ready again. */
  fail(error: unknown): void {
    this.#watch.close();
    this.#waiters.reject(error);
  }

  /**
   * Rejects with the error of `fail`, or with the reason of `options.signal` and an added cause.
   *
   * @throws `TypeError` for invalid options
   */
  wait(options: unknown): Promise<void> {
    const signal = signalIn(options, 'wait until ready');
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    if (this.#isReady) return Promise.resolve();
    return this.#waiters.wait(signal).catch((reason: unknown) => {
      // The peer takes locks, so a timeout that suffices for that must not fail.
      if (reason === signal?.reason && this.isSettling) return;
      this.#explain(reason);
      throw reason;
    });
  }

  /** Whether the shared HTTP server does not listen yet. */
  get #awaitsServer(): boolean {
    return !this.#wasReady && this.#setup.url() === '';
  }

  #whyNot(): string {
    const mesh = this.#setup.mesh.options;
    const whyNoMesh = this.#setup.whyNoMesh();
    if (whyNoMesh !== null) return whyNoMesh;
    const { ownVote, quorum, records } = this.#needs;
    if (quorum && ownVote && !records)
      return 'it still copies the records of jobs from other peers';
    if (this.#awaitsServer) {
      const cause = 'the HTTP server in listen.server does not listen yet';
      return `${cause}. Call its listen() before ready()`;
    }
    return describeMissing({
      needed: votersForAll(mesh),
      voters: this.#setup.voters().filter(({ id }) => mesh.voters.some((voter) => voter === id)),
      hasMembers: mesh.members,
    });
  }

  /** Adds a cause to the error of `AbortSignal.timeout()`, which does not mention the peer. */
  #explain(reason: unknown): void {
    if (!(reason instanceof DOMException) || Object.hasOwn(reason, 'cause')) return;
    const value = new Error(`Peer ${this.#setup.options.id} is not ready: ${this.#whyNot()}`);
    Object.defineProperty(reason, 'cause', { value, configurable: true, writable: true });
  }
}
