/** Random programs that make batches of calls, and the events that interrupt them. */

import * as fc from 'fast-check';

export const kinds = [
  'withLock',
  'withLock, shared',
  'withLock, two names',
  'locks.request',
  'locks.request, ifAvailable',
  'acquire',
  'tryAcquire',
  'semaphore.request',
  'semaphore.acquire',
  'runOnce',
  'singleton',
  'schedule',
  'schedule.run',
  'election.run',
  'worker',
] as const;

export type Kind = (typeof kinds)[number];

/** Similar calls, as from `rows.map(...)`. A kind of call ignores the options that it lacks. */
export interface Batch {
  readonly kind: Kind;
  readonly count: number;
  /** The calls cycle through this many names. */
  readonly nameCount: number;
  /** The callbacks cycle through these durations of synchronous work. */
  readonly syncMs: readonly number[];
  /** How long a callback or a holder then waits for I/O. */
  readonly asyncMs: number;
  readonly maxHold: number | undefined;
  readonly hasSignal: boolean;
  /** Whether every third callback throws. */
  readonly throws: boolean;
}

/** A timer or a request handler that makes its calls without yielding. */
export interface Event {
  readonly atMs: number;
  /** Whether a second peer makes the calls, if there is one. */
  readonly isRemote: boolean;
  readonly batches: readonly Batch[];
}

export type Interruption =
  | {
      readonly type: 'abort';
      readonly reason: 'AbortError' | 'TimeoutError';
      readonly from: 'callback' | 'timer';
    }
  | { readonly type: 'close'; readonly drain: number | undefined }
  | { readonly type: 'steal' }
  | { readonly type: 'pause' };

export interface Plan {
  readonly peerCount: 1 | 3;
  readonly permits: number;
  readonly events: readonly Event[];
  readonly interruption: Interruption | undefined;
  /** The number of calls that start before the interruption. */
  readonly interruptAfter: number;
}

/** Longer than any plan's work. */
export const fullDrainMs = 600_000;

const batches: fc.Arbitrary<Batch> = fc.record({
  kind: fc.constantFrom(...kinds),
  count: fc.integer({ min: 1, max: 12 }),
  nameCount: fc.constantFrom(12, 1, 2, 5),
  syncMs: fc.array(fc.constantFrom(0, 3, 20, 60, 130), { minLength: 1, maxLength: 3 }),
  asyncMs: fc.constantFrom(0, 0, 0, 10, 70, 900),
  maxHold: fc.constantFrom(undefined, 100, 150, 400),
  hasSignal: fc.constantFrom(false, true, true),
  throws: fc.boolean(),
});

const events: fc.Arbitrary<Event> = fc.record({
  atMs: fc.constantFrom(0, 0, 1, 70, 300),
  isRemote: fc.constantFrom(false, false, false, true),
  batches: fc.array(batches, { minLength: 1, maxLength: 3 }),
});

const aborts: fc.Arbitrary<Interruption> = fc.record({
  type: fc.constant('abort'),
  reason: fc.constantFrom('AbortError', 'TimeoutError'),
  from: fc.constantFrom('timer', 'callback'),
});

const closes: fc.Arbitrary<Interruption> = fc.record({
  type: fc.constant('close'),
  drain: fc.constantFrom(undefined, 0, 200, fullDrainMs),
});

const losses = fc.constantFrom<Interruption>({ type: 'steal' }, { type: 'pause' });

export const plans: fc.Arbitrary<Plan> = fc.record({
  peerCount: fc.constantFrom(1, 3),
  permits: fc.constantFrom(1, 3, 12),
  events: fc.array(events, { minLength: 1, maxLength: 3 }),
  interruption: fc.oneof(fc.constant(undefined), aborts, aborts, closes, losses),
  interruptAfter: fc.integer({ min: 1, max: 8 }),
});

/** For each kind of call, a batch that lasts much longer than its `maxHold`. */
export const longBatches: readonly Plan[] = kinds.map((kind) => {
  const calls = { kind, count: 6, nameCount: 12, syncMs: [60], asyncMs: 0 };
  const batch = { ...calls, maxHold: 100, hasSignal: false, throws: false };
  return {
    peerCount: 3,
    permits: 12,
    events: [{ atMs: 0, isRemote: false, batches: [batch] }],
    interruption: undefined,
    interruptAfter: 1,
  };
});
