/**
 * Records one peer's metrics for lock calls, held locks, job runs and refused connections.
 */

import { type ErrorCode, LockmeshError, type LostReason } from '../../peer/api/errors.ts';
import { isDomException } from '../../peer/api/thrown-values.ts';
import { refusalCodes } from '../../peer/handshake/handshake-messages.ts';
import { HeldLock } from '../../peer/locks/held-lock.ts';
import type { PeerParts } from '../../peer/peer-parts.ts';
import type { CallTraits, Meter, OccurrenceOutcome } from '../../peer/runtime/runtime.ts';
import type { ClaimId } from '../../protocol/model/ids.ts';
import type { Input } from '../../protocol/model/input.ts';
import type { Granted, Output } from '../../protocol/model/output.ts';
import { HandoffTimer, type TimedClaim } from './handoff-timer.ts';
import type { Instruments, PeerLabels } from './instruments.ts';

const failureReasons: Partial<Record<ErrorCode, string>> = {
  ERR_DEADLOCK: 'deadlock',
  ERR_INTERNAL: 'closed',
  ERR_CONFIG: 'closed',
  ERR_LOCK_TIMEOUT: 'timeout',
  ERR_NO_QUORUM: 'no-quorum',
  ERR_OVERLOADED: 'overloaded',
  ERR_PEER_CLOSED: 'closed',
  ERR_REENTRANT: 'deadlock',
};

/** All loss reasons, as a `Record` so that a missing reason is a compile error. */
const lostReasons: Record<LostReason, true> = {
  failed: true,
  lease: true,
  'max-hold': true,
  restarted: true,
  stolen: true,
};

const occurrenceOutcomes: Record<OccurrenceOutcome, true> = {
  completed: true,
  failed: true,
  overlap: true,
  succeeded: true,
  'too-old': true,
};

type Counter = Instruments['grants'];

interface OwnClaim extends TimedClaim {
  grant: { readonly token: number; readonly at: number } | null;
  /**
   * Whether a semaphore's queue made this claim and no call has taken the permit yet. The grant is
   * counted only when a call takes it.
   */
  isUntaken: boolean;
}

export class LockMeter implements Meter {
  readonly labels: PeerLabels;
  readonly #instruments: Instruments;
  readonly #now: () => number;
  readonly #handoffs: HandoffTimer;
  readonly #mesh: PeerParts['mesh'];
  readonly #waiting: PeerParts['calls']['waiting'];
  /** The waiting calls that count toward the longest wait, oldest first. */
  readonly #calls = new Set<{ readonly askedAt: number }>();
  #waitingCount = 0;
  readonly #claims = new Map<ClaimId, OwnClaim>();

  constructor({ calls, mesh, options, runtime }: PeerParts, instruments: Instruments) {
    const { acquire, eventLoop, handoff, hold } = instruments;
    const labels = { mesh: mesh.options.name, peer: options.id };
    this.labels = labels;
    this.#instruments = instruments;
    this.#now = () => runtime.monotonic();
    this.#handoffs = new HandoffTimer((ms) => handoff.observe(labels, ms / 1_000));
    this.#mesh = mesh;
    this.#waiting = calls.waiting;
    // Start every series at 0, because Prometheus would otherwise miss its first increase.
    for (const [counter, series] of this.#counterSeries()) counter.inc(series, 0);
    for (const histogram of [acquire, eventLoop, handoff, hold]) histogram.zero(labels);
  }

  removeSeries(): void {
    const { acquire, eventLoop, handoff, hold } = this.#instruments;
    for (const [counter, series] of this.#counterSeries()) counter.remove(series);
    for (const histogram of [acquire, eventLoop, handoff, hold]) histogram.remove(this.labels);
  }

  #counterSeries(): readonly (readonly [Counter, Record<string, string>])[] {
    const { failures, jobRuns, grants, losses, refusals } = this.#instruments;
    const of = (counter: Counter, values: readonly string[], label = 'reason') => {
      return values.map((value) => [counter, { ...this.labels, [label]: value }] as const);
    };
    return [
      [grants, this.labels],
      ...of(losses, Object.keys(lostReasons)),
      ...of(jobRuns, Object.keys(occurrenceOutcomes), 'outcome'),
      ...of(failures, [...Object.values(failureReasons), 'aborted', 'busy']),
      ...of(refusals, [...refusalCodes.filter((code) => code !== 'crossing'), 'tls']),
    ];
  }

  /**
   * Whether this peer votes on every lock name. Only then does it see every holder that precedes
   * its own claims, which it needs to measure their handoffs.
   */
  get #seesAllHolders(): boolean {
    const { replicas, voters } = this.#mesh.options;
    return replicas === voters.length && voters.some((voter) => voter === this.labels.peer);
  }

  get waitingCount(): number {
    return this.#waitingCount;
  }

  get longestWaitMs(): number {
    const [oldest] = this.#calls;
    return oldest === undefined ? 0 : this.#now() - oldest.askedAt;
  }

  async measure<T>(ask: () => Promise<T>, traits: CallTraits): Promise<T> {
    const { acquire, failures } = this.#instruments;
    const call = { askedAt: this.#now() };
    this.#waitingCount += 1;
    if (!traits.mayWaitLong) this.#calls.add(call);
    try {
      const lock = await ask();
      if (lock === null && traits.mayBeWithdrawn) return lock;
      if (lock === null) failures.inc({ ...this.labels, reason: 'busy' });
      else acquire.observe(this.labels, (this.#now() - call.askedAt) / 1_000);
      if (lock instanceof HeldLock) this.#onTaken(lock);
      return lock;
    } catch (error) {
      failures.inc({ ...this.labels, reason: reasonOf(error) });
      throw error;
    } finally {
      this.#waitingCount -= 1;
      this.#calls.delete(call);
    }
  }

  #onTaken({ grant }: HeldLock): void {
    const claim = this.#claims.get(grant.claim);
    // A lock that reuses an enclosing shared lock's claim gets no grant from the core, so it is
    // counted here too.
    if (claim?.isUntaken || grant.id !== grant.claim) this.#instruments.grants.inc(this.labels);
    if (claim !== undefined) claim.isUntaken = false;
  }

  /**
   * Counts a finished or skipped run. The job name is not a label, because per-job series would
   * never be removed, and Prometheus would miss their first increase.
   */
  onOccurrence(outcome: OccurrenceOutcome): void {
    this.#instruments.jobRuns.inc({ ...this.labels, outcome });
  }

  onRefused(reason: string): void {
    this.#instruments.refusals.inc({ ...this.labels, reason });
  }

  onStep(input: Input, outputs: readonly Output[]): void {
    const now = this.#now();
    this.#handoffs.onInput(input, now);
    if (input.type === 'acquire') {
      const askedAt = this.#seesAllHolders ? now : Infinity;
      const isUntaken = this.#waiting.get(input.claim)?.isMadeByLine === true;
      const { resources } = input;
      this.#claims.set(input.claim, { resources, askedAt, grant: null, isUntaken });
    }
    if (input.type === 'release') this.#end(input.claim, now);
    for (const output of outputs) {
      if (output.type === 'granted') this.#grant(output, now);
      if (output.type === 'failed' || output.type === 'lost') this.#end(output.claim, now);
      if (output.type === 'unlink') this.#handoffs.forget(output.peer);
    }
  }

  #grant({ claim: id, token }: Granted, now: number): void {
    const claim = this.#claims.get(id);
    if (!claim?.isUntaken) this.#instruments.grants.inc(this.labels);
    // The claim may have been made before this meter was registered.
    if (claim === undefined) return;
    claim.grant = { token, at: now };
    this.#handoffs.onGrant(claim, token, now);
  }

  #end(id: ClaimId, now: number): void {
    const claim = this.#claims.get(id);
    this.#claims.delete(id);
    if (!claim?.grant) return;
    const heldMs = now - claim.grant.at;
    if (!claim.isUntaken) this.#instruments.hold.observe(this.labels, heldMs / 1_000);
    this.#handoffs.onRelease(claim, claim.grant.token, now);
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof LockmeshError) return failureReasons[error.code] ?? 'aborted';
  // `AbortSignal.timeout()` is how callers of the Web Locks API set a timeout.
  return isDomException(error) && error.name === 'TimeoutError' ? 'timeout' : 'aborted';
}
