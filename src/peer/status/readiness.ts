/**
 * Tracks whether the peer is ready, and warns while it has no quorum. A peer is ready while a
 * quorum of voters is voting. A voter must also be voting itself, because a rolling update waits
 * for `ready` before it stops the next voter.
 */

import { quorumOfAllGroups } from '../../protocol/model/groups.ts';
import { isDomException } from '../api/thrown-values.ts';
import { describeMs } from '../api/words.ts';
import type { SharedContext } from '../driver/core-context.ts';
import { describeMissing, type VoterView } from '../events/missing-quorum.ts';
import { Reminder } from '../events/reminder.ts';
import { noQuorumWarning } from '../events/warnings.ts';
import { signalIn } from '../options/checks.ts';
import { Waiters } from '../runtime/wait.ts';

/** The conditions for readiness. */
interface Conditions {
  /** Whether a quorum is voting for every lock name. */
  readonly quorum: boolean;
  /** Whether this peer is voting, or is not a voter. */
  readonly ownVote: boolean;
  /** Whether this peer can write its state file, or has none. */
  readonly stateFile: boolean;
  /** Whether this peer has copied the records, so that the next voter may restart (rule 14.5). */
  readonly records: boolean;
  /** With `discover`, whether the mesh has been settled since this peer joined (rule 13.11). */
  readonly settled: boolean;
}

/** The information needed to explain why a peer is not ready. */
export interface Causes {
  /** All voters, as this peer sees them now. */
  readonly voters: () => readonly VoterView[];
  /** The listener's URL, or `''` while a shared server is not listening. */
  readonly url: () => string | null;
  /** What discovery is waiting for, or why the mesh options block this peer; otherwise `null`. */
  readonly whyNoMesh: () => string | null;
}

/** Delays between warnings. Failed calls trigger none, so retries do not flood the log. */
const warnAfterMs = [2_500, 60_000, 600_000] as const;

/**
 * Delay before the first warning in single-host mode, where many processes may start concurrently.
 * Discovery warns about real faults much earlier.
 */
const singleHostStartMs = 30_000;

export class Readiness {
  readonly #context: SharedContext;
  readonly #causes: Causes;
  readonly #waiters = new Waiters();
  #conditions: Conditions = {
    quorum: false,
    ownVote: false,
    stateFile: true,
    records: true,
    settled: true,
  };
  #isReady = false;
  #wasReady = false;
  #hasFailed = false;
  /** Repeats the warning while there is no quorum. */
  #reminder: Reminder | null = null;
  #warnedAtMs = Number.NEGATIVE_INFINITY;

  constructor(context: SharedContext, causes: Causes) {
    this.#context = context;
    this.#causes = causes;
    this.#onNoQuorum(context.options.discovery?.source.kind === 'folder' ? singleHostStartMs : 0);
  }

  /** `starting` until the peer is ready for the first time. */
  get state(): 'starting' | 'ready' | 'unready' {
    if (this.#isReady) return 'ready';
    return this.#wasReady ? 'unready' : 'starting';
  }

  get isCopying(): boolean {
    return !this.#conditions.records;
  }

  /** Whether the peer is only waiting for the mesh to settle. */
  get isSettling(): boolean {
    const { ownVote, quorum, records, settled } = this.#conditions;
    return quorum && ownVote && records && !settled;
  }

  /**
   * Updates the conditions. They are passed in rather than read from the core, because one step may
   * change several, and `ready` must be emitted after the events that caused it.
   */
  set(changed: Partial<Conditions>): void {
    this.#conditions = { ...this.#conditions, ...changed };
    if (this.#conditions.quorum) this.#onQuorum();
    else this.#onNoQuorum();
    const { ownVote, quorum, records, settled, stateFile } = this.#conditions;
    const isReady = quorum && ownVote && stateFile && records && settled;
    if (isReady === this.#isReady) return;
    this.#isReady = isReady;
    this.#wasReady ||= isReady;
    if (isReady) this.#waiters.resolve();
    this.#context.log.write('info', isReady ? 'Ready' : 'Not ready');
    this.#context.emitter.emit(isReady ? 'ready' : 'unready');
  }

  /**
   * Called when the voters may have changed. If this peer is not a voter, readiness does not wait
   * for its own vote, even if it was in recovery when it was removed.
   */
  onVoters(): void {
    const { mesh, options } = this.#context;
    if (!mesh.voters.includes(options.id)) this.set({ ownVote: true });
  }

  /** Rejects all waiters, because the peer will never be ready again. */
  fail(error: unknown): void {
    this.#hasFailed = true;
    this.#reminder?.cancel();
    this.#waiters.reject(error);
  }

  /**
   * Resolves once the peer is ready. Rejects with the error passed to `fail`, or with the reason of
   * `options.signal` and an added cause.
   *
   * @throws `TypeError` for invalid options
   */
  wait(options: unknown): Promise<void> {
    const signal = signalIn(options, 'wait until ready');
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    if (this.#isReady) return Promise.resolve();
    return this.#waiters.wait(signal).catch((reason: unknown) => {
      // The peer can already acquire locks, so a timeout while the mesh settles is not an error.
      if (reason === signal?.reason && this.isSettling) return;
      this.#explain(reason);
      throw reason;
    });
  }

  #onNoQuorum(quietMsMin = 0): void {
    if (this.#reminder !== null || this.#hasFailed) return;
    const { runtime } = this.#context;
    const [firstMs, ...later] = warnAfterMs;
    // Delay the warning, so that a flapping quorum logs no more often than a missing one.
    const quietMs = Math.max(
      firstMs,
      quietMsMin,
      this.#warnedAtMs + later[0] - runtime.monotonic(),
    );
    this.#reminder = new Reminder(runtime, [quietMs, ...later], () => this.#warn());
  }

  #onQuorum(): void {
    const reminder = this.#reminder;
    this.#reminder = null;
    reminder?.cancel();
    if (!reminder?.hasReported || this.#hasFailed) return;
    const absence = `There was no quorum for ${describeMs(reminder.lastedMs)}`;
    // Use the warning's level, so that any log that shows the warning also shows this line.
    this.#context.log.write('warn', `Locks can now be granted. ${absence}.`);
  }

  #warn(): void {
    const { mesh, options, runtime, warnings } = this.#context;
    const { quorum } = mesh.options;
    this.#warnedAtMs = runtime.monotonic();
    const isFirst = !this.#wasReady && !this.#awaitsServer;
    // Suggest per-voter fixes only with fixed voters, and only if the cause has no fix of its own.
    const hasOwnFix = options.discovery !== null || this.#causes.whyNoMesh() !== null;
    const voters = hasOwnFix ? [] : this.#causes.voters();
    warnings.warn(noQuorumWarning({ why: this.#whyNot(), voters, quorum, isFirst }));
  }

  /** Whether the shared HTTP server is not listening yet. */
  get #awaitsServer(): boolean {
    return !this.#wasReady && this.#causes.url() === '';
  }

  #whyNot(): string {
    const mesh = this.#context.mesh.options;
    const whyNoMesh = this.#causes.whyNoMesh();
    if (whyNoMesh !== null) return whyNoMesh;
    const { ownVote, quorum, records } = this.#conditions;
    if (quorum && ownVote && !records)
      return 'it is still copying the job history from other peers';
    if (this.#awaitsServer) {
      const cause = 'the HTTP server in listen.server is not listening yet';
      return `${cause}. Call the server's listen() before ready()`;
    }
    return describeMissing({
      needed: quorumOfAllGroups(mesh),
      voters: this.#causes.voters().filter(({ id }) => mesh.voters.some((voter) => voter === id)),
      hasMembers: mesh.members,
    });
  }

  /** Adds a cause to the error of `AbortSignal.timeout()`, which does not mention the peer. */
  #explain(reason: unknown): void {
    if (!isDomException(reason) || Object.hasOwn(reason, 'cause')) return;
    const value = new Error(`Peer ${this.#context.options.id} is not ready: ${this.#whyNot()}`);
    Object.defineProperty(reason, 'cause', { value, configurable: true, writable: true });
  }
}
