/**
 * Implements `util.debounce` and `util.throttle` on the guarded timers. Node's versions use a saved
 * timer function and the clock of the real event loop, which no guard can reach.
 */

import type { Callable } from './patch.ts';
import type { StandIn } from './stand-in.ts';
import { abortError } from './virtual-timers.ts';

interface DebounceOptions {
  readonly leading?: boolean;
  readonly rejectOnCancel?: boolean;
  readonly signal?: AbortSignal;
}

interface ThrottleOptions {
  readonly concurrency?: number;
  readonly maxPending?: number;
  readonly overflow?: 'drop' | 'queue';
  readonly signal?: AbortSignal;
  readonly strict?: boolean;
}

/** The simulated functions, by guard label. Each first lets Node validate the arguments. */
export const rateLimiterStandIns: Readonly<Record<string, StandIn>> = {
  'util.debounce': ({ real }, ...args: [Callable, number, DebounceOptions?]) => {
    real(...args);
    return debounce(...args);
  },
  'util.throttle': ({ real }, ...args: [Callable, number, number, ThrottleOptions?]) => {
    real(...args);
    const [work, limit, interval, options] = args;
    return throttle(work, { limit, interval }, options);
  },
};

type Call = PromiseWithResolvers<unknown> & { readonly args: unknown[] };

/** The delayed calls of one function, and the timer that they wait for. */
class Backlog {
  readonly calls: Call[] = [];
  timer: NodeJS.Timeout | undefined;
  #hasRef = true;
  readonly #signal: AbortSignal | undefined;
  readonly #onAbort = (): void => this.cancel(this.#signal?.reason);

  constructor(signal: AbortSignal | undefined) {
    this.#signal = signal;
  }

  add(args: unknown[]): Promise<unknown> {
    const call = { ...Promise.withResolvers(), args };
    this.calls.push(call);
    this.#signal?.addEventListener('abort', this.#onAbort);
    return call.promise;
  }

  /** Removes the oldest calls. A signal that outlives the function must not keep its listener. */
  take(count = this.calls.length): Call[] {
    if (count >= this.calls.length) this.#signal?.removeEventListener('abort', this.#onAbort);
    return this.calls.splice(0, count);
  }

  startTimer(ms: number, callback: () => void): void {
    this.stopTimer();
    this.timer = setTimeout(callback, ms);
    if (!this.#hasRef) this.timer.unref();
  }

  stopTimer(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
  }

  cancel(reason: unknown): void {
    this.stopTimer();
    for (const call of this.take()) call.reject(abortError(reason));
  }

  /** Creates the function for the user, with the members that both kinds have. */
  wrap(work: Callable, onCall: (args: unknown[]) => Promise<unknown>): Callable {
    const wrapper = (...args: unknown[]): Promise<unknown> =>
      this.#signal?.aborted ? Promise.reject(abortError(this.#signal.reason)) : onCall(args);
    const setRef = (hasRef: boolean): Callable => {
      this.#hasRef = hasRef;
      this.timer?.[hasRef ? 'ref' : 'unref']();
      return wrapper;
    };
    Object.defineProperties(wrapper, {
      length: { value: work.length },
      name: { value: work.name },
      pending: { get: () => this.calls.at(-1)?.promise ?? null },
      pendingCount: { get: () => this.calls.length },
    });
    return Object.assign(wrapper, { ref: () => setRef(true), unref: () => setRef(false) });
  }
}

function debounce(work: Callable, waitMs: number, options: DebounceOptions = {}): Callable {
  const backlog = new Backlog(options.signal);
  const invoke = (args: unknown[]) => Promise.try(() => Reflect.apply(work, wrapper, args));

  /** Gives all delayed calls the result for the last one's arguments. */
  function flush(): void {
    const last = backlog.calls.at(-1);
    if (last === undefined) return;
    backlog.stopTimer();
    const calls = backlog.take();
    const result = invoke(last.args);
    for (const call of calls) call.resolve(result);
  }

  const wrapper = backlog.wrap(work, (args) => {
    const isLeading = options.leading && backlog.timer === undefined;
    backlog.startTimer(waitMs, () => {
      backlog.stopTimer();
      flush();
    });
    if (isLeading) return invoke(args);
    // The rejection of a superseded call never counts as unhandled.
    backlog.calls.at(-1)?.promise.catch(() => {});
    for (const call of options.rejectOnCancel ? backlog.take() : [])
      call.reject(abortError(undefined, 'The debounced call was superseded'));
    return backlog.add(args);
  });
  return Object.assign(wrapper, { cancel: (reason: unknown) => backlog.cancel(reason), flush });
}

function throttle(
  work: Callable,
  { interval, limit }: { readonly interval: number; readonly limit: number },
  options: ThrottleOptions = {},
): Callable {
  const { concurrency = Infinity, maxPending = Infinity, overflow, signal, strict } = options;
  const backlog = new Backlog(signal);
  let activeCount = 0;
  /** When each call that counts toward the limit stops counting. */
  let expiries: number[] = [];
  const now = (): number => Math.floor(performance.now());

  function canStart(): boolean {
    expiries = expiries.filter((expiry) => expiry > now());
    return !signal?.aborted && activeCount < concurrency && expiries.length < limit;
  }

  function invoke(args: unknown[]): Promise<unknown> {
    // Without `strict`, all calls of a window expire together with its first call.
    expiries.push((strict ? undefined : expiries[0]) ?? now() + interval);
    activeCount += 1;
    const result = Promise.try(() => Reflect.apply(work, wrapper, args));
    return result.finally(() => {
      activeCount -= 1;
      drain();
    });
  }

  function drain(): void {
    while (backlog.calls.length > 0 && canStart()) {
      for (const call of backlog.take(1)) call.resolve(invoke(call.args));
    }
    if (backlog.calls.length === 0 || activeCount >= concurrency) backlog.stopTimer();
    else backlog.startTimer((expiries[0] ?? 0) - now(), drain);
  }

  const hasImmediateCapacity = (): boolean => backlog.calls.length === 0 && canStart();
  const wrapper = backlog.wrap(work, (args) => {
    if (hasImmediateCapacity()) return invoke(args);
    if (overflow === 'drop' || backlog.calls.length >= maxPending) return dropped();
    const result = backlog.add(args);
    if (backlog.timer === undefined) drain();
    return result;
  });
  const cancel = (reason: unknown): void => {
    expiries = [];
    backlog.cancel(reason);
  };
  Object.defineProperty(wrapper, 'activeCount', { get: () => activeCount });
  return Object.assign(wrapper, { cancel, hasImmediateCapacity });
}

/** The rejection of a dropped call never counts as unhandled. */
function dropped(): Promise<never> {
  const error = new Error('The call was dropped by the throttled function');
  const result = Promise.reject(Object.assign(error, { code: 'ERR_THROTTLED' }));
  result.catch(() => {});
  return result;
}
