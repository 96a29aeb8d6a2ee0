/**
 * Checks the rule for batches (rule 6.11): a callback starts in its turn, unless its lock is lost
 * or its signal has aborted, and `maxHold` counts from that start. Nothing claims a lock again.
 */

import * as fc from 'fast-check';
import { fullDrainMs, type Kind, kinds, longBatches, type Plan, plans } from './plans.ts';
import { type Call, play, type Run, type Start } from './player.ts';

const jobKinds: readonly Kind[] = [
  'runOnce',
  'singleton',
  'schedule',
  'schedule.run',
  'election.run',
  'worker',
];

const withoutCallback: readonly Kind[] = ['acquire', 'tryAcquire', 'semaphore.acquire'];

/** A call of these kinds has no result that shows what became of its callback. */
const withoutResult: readonly Kind[] = ['schedule', 'worker'];

/** These calls claim several locks by design. Their `lost` events reveal a claim after a loss. */
const withRepeatedClaims: readonly Kind[] = [
  'semaphore.request',
  'semaphore.acquire',
  'runOnce',
  'schedule.run',
  'election.run',
  'worker',
];

/** A holder allows for clock drift, so it gives up its lock a little before the voters do. */
const driftAllowance = 0.02;

const hasCallback = (call: Call): boolean => !withoutCallback.includes(call.kind);
const hasSucceeded = (call: Call): boolean => call.outcome?.status === 'fulfilled';

function errorOf({ outcome }: Call): { code?: string; reason?: string } | undefined {
  return outcome?.status === 'rejected' ? outcome.reason : undefined;
}

/** Returns the part of its `maxHold` that a call had used at the given time. */
function usedPart({ maxHold = Infinity }: Call, start: Start, at = Infinity): number {
  return start.lock === 'none' ? 0 : (at - start.at) / maxHold;
}

function hasUsedMaxHold(call: Call): boolean {
  return call.starts.some((start) => usedPart(call, start, start.endedAt) >= 1 - driftAllowance);
}

function isCutShortByClose(call: Call, { interruption }: Run): boolean {
  if (interruption?.type !== 'close' || !call.peer.closing.aborted) return false;
  const isDrained = interruption.drain === fullDrainMs && !call.isMadeWhileClosing;
  // A drain starts no leader and no scheduled run.
  return !isDrained || ['election.run', 'worker', 'schedule', 'schedule.run'].includes(call.kind);
}

function mayReject(call: Call, run: Run): boolean {
  const error = errorOf(call);
  if (error === call.error) return call.starts.length > 0;
  if (call.signal?.aborted && error === call.signal.reason) return true;
  if (error?.code === 'ERR_PEER_CLOSED') return isCutShortByClose(call, run);
  if (error?.reason === 'stolen') return run.interruption?.type === 'steal';
  if (error?.reason === 'max-hold') return !hasCallback(call) || hasUsedMaxHold(call);
  const isOutage = error?.reason === 'lease' || error?.code === 'ERR_NO_QUORUM';
  return isOutage && run.interruption?.type === 'pause';
}

function maySucceedWithoutStart(call: Call, run: Run): boolean {
  const value = call.outcome?.status === 'fulfilled' ? call.outcome.value : undefined;
  if (call.kind === 'tryAcquire') return value === null;
  if (call.kind === 'runOnce') {
    const source = run.calls.find(({ id }) => id === value);
    return source?.names[0] === call.names[0];
  }
  const resolvesAtClose = call.kind === 'election.run' || withoutResult.includes(call.kind);
  return resolvesAtClose && isCutShortByClose(call, run);
}

/** Returns whether two calls of one peer must start in the order in which they were made. */
function areOrdered(one: Call, other: Call, { interruption, plan }: Run): boolean {
  if (one.peer !== other.peer) return false;
  if (!one.names.some((name) => other.names.includes(name))) return false;
  if (one.kind.startsWith('semaphore')) {
    // Permits that are granted together reach `request` and `acquire` after different delays.
    const areComparable = one.kind === other.kind || plan.permits === 1;
    // Semaphores order only the calls that have the same `maxHold`.
    return areComparable && one.maxHold === other.maxHold;
  }
  // Occurrences and readers do not exclude each other, so only a batch has an order.
  if (one.kind === 'singleton') return one.batch === other.batch;
  if (one.kind !== 'withLock, shared' || other.kind !== one.kind) return true;
  // After a steal, the waiting readers are granted together, in any order.
  return one.batch === other.batch && interruption?.type !== 'steal';
}

/** A job or a leader outlives the loss of its lease, and competes again if its work remains. */
function outlivesLease({ kind }: Call, { interruption }: Run): boolean {
  return interruption?.type === 'pause' && jobKinds.includes(kind);
}

/** Returns the start at which a call takes effect. Only Web Locks start a callback after a loss. */
function startWithLock(call: Call): Start | undefined {
  return call.starts.find(({ lock }) => lock === 'held' || (lock === 'lost' && !hasCallback(call)));
}

/** Each claim returns whether it holds for a call. */
const claims: Record<string, (call: Call, run: Run) => boolean> = {
  settles: (call) => call.outcome !== undefined,

  'starts at most once': (call, run) =>
    call.starts.length <= (call.kind === 'election.run' && outlivesLease(call, run) ? 2 : 1),

  'starts if it succeeds': (call, run) =>
    !hasSucceeded(call) || call.starts.length > 0 || maySucceedWithoutStart(call, run),

  'rejects only for a cause': (call, run) => errorOf(call) === undefined || mayReject(call, run),

  'never starts after its lock is lost': (call, { interruption }) => {
    // The Web Locks standard runs the callback of a stolen lock.
    if (call.kind.startsWith('locks.request') && interruption?.type === 'steal') return true;
    // A lock can end at any time after its grant, even before the caller of `acquire` continues.
    return !hasCallback(call) || call.starts.every(({ lock }) => lock !== 'lost');
  },

  'never starts after its signal has aborted': (call) =>
    !hasCallback(call) || call.starts.every(({ isAfterAbort }) => !isAfterAbort),

  'never starts after close() has resolved': (call) =>
    !hasCallback(call) || call.starts.every(({ isAfterClose }) => !isAfterClose),

  'starts before the later calls for its name': (call, run) => {
    if (outlivesLease(call, run)) return true;
    const order = startWithLock(call)?.order ?? -1;
    const isOvertakenBy = (later: Call): boolean =>
      (startWithLock(later)?.order ?? Infinity) < order && areOrdered(call, later, run);
    return !run.calls.slice(call.id + 1).some(isOvertakenBy);
  },

  'gets its whole maxHold': (call) => {
    const isEarly = (start: Start): boolean =>
      start.loss?.reason === 'max-hold' &&
      usedPart(call, start, start.loss.at) < 1 - driftAllowance;
    return !hasCallback(call) || !call.starts.some(isEarly);
  },

  'is aborted when its maxHold expires': (call) =>
    call.starts.every(({ hasOutlivedMaxHold }) => !hasOutlivedMaxHold),

  'rejects if it overruns its maxHold': (call) => {
    if (!hasCallback(call) || withoutResult.includes(call.kind)) return true;
    const hasOverrun = call.starts.some((start) => usedPart(call, start, start.endedAt) > 1);
    return !hasOverrun || !hasSucceeded(call);
  },

  'causes no lost event if it succeeds': (call, run) => {
    const mayLose = (other: Call): boolean => {
      if (!hasSucceeded(other) || outlivesLease(other, run)) return true;
      // These calls succeed whatever becomes of their lock.
      const ignoresLoss = !hasCallback(other) || withoutResult.includes(other.kind);
      const hasSeenLoss = other.starts.some(({ lock, loss }) => lock === 'lost' || loss);
      return ignoresLoss && (hasSeenLoss || hasUsedMaxHold(other));
    };
    const [name] = call.names;
    const suspects = run.calls.filter((other) => other.names[0] === name && mayLose(other));
    // The lock of a permit or a job has a suffix or a prefix.
    const pattern = new RegExp(`${name}(?!\\d)`);
    const losses = run.losses.filter(({ names }) => pattern.test(names[0] ?? ''));
    return mayLose(call) || losses.length <= suspects.length;
  },

  'claims its lock only once': (call, run) => {
    if (withRepeatedClaims.includes(call.kind) || outlivesLease(call, run)) return true;
    const name = call.kind === 'singleton' ? `${call.names[0]}@message ${call.id}` : call.names[0];
    const rivals = run.calls.filter((other) => other !== call && other.names.includes(name));
    return run.claimed.filter((each) => each === name).length <= 1 + rivals.length;
  },
};

function describeCall(call: Call): string {
  const { id, kind, names, outcome, starts } = call;
  const result = outcome?.status === 'rejected' ? String(outcome.reason) : outcome?.status;
  return `call ${id} (${kind} for ${names}): ${result}, started ${JSON.stringify(starts)}`;
}

/** Describes the first call that breaks each claim. */
function violationsIn(run: Run): string[] {
  const violations = Object.entries(claims).flatMap(([claim, holds]) => {
    const call = run.calls.find((each) => !holds(each, run));
    return call === undefined ? [] : [`Expected that a call ${claim}, but ${describeCall(call)}`];
  });
  if (run.leftOver.length > 0) violations.push(`Still held or awaited: ${run.leftOver}`);
  if (run.isStillClosing) violations.push('close() never resolved');
  return violations;
}

/** Returns whether a call succeeded after a long wait that no rival for its names explains. */
function hasWaitedForTurn(call: Call, run: Run): boolean {
  const waitMs = (startWithLock(call)?.at ?? 0) - call.madeAt;
  const hasRival = run.calls.some((other) => other !== call && areOrdered(call, other, run));
  const hasOwnLock = call.kind.startsWith('semaphore') ? run.plan.permits === 12 : !hasRival;
  return waitMs > (call.maxHold ?? 100) && hasSucceeded(call) && hasOwnLock;
}

function isStoppedBy(call: Call, matches: (error: ReturnType<typeof errorOf>) => boolean): boolean {
  return hasCallback(call) && call.starts.length === 0 && matches(errorOf(call));
}

/** The situations that a search must meet, because the claims also hold when nothing happens. */
const situations: Record<string, (call: Call, run: Run) => boolean> = {
  ...Object.fromEntries(
    kinds.map((kind) => [
      `${kind} waits for its turn`,
      (call: Call, run: Run) => call.kind === kind && hasWaitedForTurn(call, run),
    ]),
  ),
  'a callback overruns its maxHold': (call) =>
    hasCallback(call) && errorOf(call)?.reason === 'max-hold',
  'a callback throws': (call) => call.error !== undefined && errorOf(call) === call.error,
  'a callback receives null': (call) => call.starts.some(({ lock }) => lock === 'none'),
  'a TimeoutError stops a callback': (call) =>
    isStoppedBy(call, (error) => error instanceof DOMException && error.name === 'TimeoutError'),
  'close() stops a callback': (call) =>
    isStoppedBy(call, (error) => error?.code === 'ERR_PEER_CLOSED'),
  'a steal stops a callback': (call) => isStoppedBy(call, (error) => error?.reason === 'stolen'),
  'a pause stops a callback': (call) => isStoppedBy(call, (error) => error?.reason === 'lease'),
  'a drain serves a callback that waited': (call, run) =>
    call.peer.closing.aborted && hasWaitedForTurn(call, run),
};

/**
 * Throws with the smallest plan that breaks the rule.
 *
 * @returns the situations that no plan met
 */
export async function searchPlans(seed: number, numRuns: number): Promise<string[]> {
  const unmet = new Map(Object.entries(situations));
  const property = fc.asyncProperty(plans, async (plan) => {
    const run = await play(plan);
    const violations = violationsIn(run);
    if (violations.length > 0) throw new Error(violations.join('\n'));
    for (const [situation, isMet] of unmet) {
      if (run.calls.some((call) => isMet(call, run))) unmet.delete(situation);
    }
  });
  await fc.assert(property, { seed, numRuns, examples: longBatches.map((plan): [Plan] => [plan]) });
  return [...unmet.keys()];
}
