/**
 * Implements Node's timers on a simulated clock. A timer belongs to the process that set it, so a
 * pause delays it and a crash cancels it.
 */

import { AsyncResource } from 'node:async_hooks';
import { type Clock, callCatching } from '../world/run-context.ts';
import { type Callable, isCallable } from './patch.ts';
import type { StandIn } from './stand-in.ts';

/** Node treats a longer delay as 1 ms. */
const delayMsMax = 2 ** 31 - 1;

/** An immediate takes some time, so that a loop that polls with it lets virtual time advance. */
const immediateMs = 0.01;

/** Virtual timers get numeric ids that no real timer reaches. */
const firstId = 2 ** 40;

/** For each clock, the timers whose numeric id has been read, in that order. */
const numbered = new WeakMap<Clock, VirtualTimer[]>();

/** Has the methods of Node's `Timeout` and `Immediate`. */
export class VirtualTimer {
  /** Keeps Node's own `clearTimeout` and `clearImmediate` from updating their lists. */
  readonly _destroyed = true;
  readonly #clock: Clock;
  readonly #ms: number;
  #fire: (() => void) | null;
  #pending: { cancel(): void } | null = null;
  #hasRef = true;
  #id: number | undefined;

  constructor(clock: Clock, ms: number, callback: (timer: VirtualTimer) => unknown) {
    this.#clock = clock;
    this.#ms = ms;
    // Keep the caller's async context, as Node does.
    const context = new AsyncResource('VirtualTimer');
    this.#fire = () => {
      this.#update(null, this.#hasRef);
      context.runInAsyncScope(() => callCatching(() => callback(this)));
    };
    this.refresh();
  }

  /** Cancels a virtual timer, given the timer or its id. Returns `false` for any other value. */
  static clear(clock: Clock | undefined, timer: unknown): boolean {
    const isId = typeof timer === 'number' || typeof timer === 'string';
    const found = isId && clock ? numbered.get(clock)?.[Number(timer) - firstId] : timer;
    if (found instanceof VirtualTimer) found.close();
    return found instanceof VirtualTimer;
  }

  /** Node's own `clearTimeout`, which a module may have saved, sets this property to `null`. */
  get _onTimeout(): unknown {
    return this.#fire;
  }

  set _onTimeout(_: unknown) {
    this.close();
  }

  close(): this {
    this.#pending?.cancel();
    this.#fire = null;
    return this.#update(null, this.#hasRef);
  }

  refresh(): this {
    this.#pending?.cancel();
    return this.#update(this.#fire && this.#clock.sleep(this.#ms, this.#fire), this.#hasRef);
  }

  ref(): this {
    return this.#update(this.#pending, true);
  }

  unref(): this {
    return this.#update(this.#pending, false);
  }

  hasRef(): boolean {
    return this.#hasRef;
  }

  [Symbol.toPrimitive](): number {
    const timers = numbered.getOrInsertComputed(this.#clock, () => []);
    this.#id ??= firstId + timers.push(this) - 1;
    return this.#id;
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #update(pending: { cancel(): void } | null, hasRef: boolean): this {
    const { application } = this.#clock;
    if (application && this.#pending && this.#hasRef) application.activeCount -= 1;
    if (application && pending && hasRef) application.activeCount += 1;
    this.#pending = pending;
    this.#hasRef = hasRef;
    return this;
  }
}

/** The options of the functions in `node:timers/promises`. */
interface WaitOptions {
  readonly ref?: boolean;
  readonly signal?: AbortSignal;
}

/** The simulated timer and clock functions, by guard label. */
export const timerStandIns: Readonly<Record<string, StandIn>> = {
  setTimeout: ({ clock, real }, callback: Callable, ...[ms, ...args]: unknown[]) => {
    if (!isCallable(callback)) return real(callback);
    return new VirtualTimer(clock, delayOf(ms), (timer) => Reflect.apply(callback, timer, args));
  },
  setInterval: ({ clock, real }, callback: Callable, ...[ms, ...args]: unknown[]) => {
    if (!isCallable(callback)) return real(callback);
    return new VirtualTimer(clock, delayOf(ms), (timer) =>
      Reflect.apply(callback, timer.refresh(), args),
    );
  },
  setImmediate: ({ clock, real }, callback: Callable, ...args: unknown[]) => {
    if (!isCallable(callback)) return real(callback);
    return new VirtualTimer(clock, immediateMs, (timer) => Reflect.apply(callback, timer, args));
  },
  'timersPromises.setTimeout': (
    { clock },
    ms: unknown,
    ...[value, options]: [unknown, WaitOptions?]
  ) => wait(clock, delayOf(ms), options).then(() => value),
  'timersPromises.setImmediate': ({ clock }, value: unknown, options?: WaitOptions) =>
    wait(clock, immediateMs, options).then(() => value),
  async *'timersPromises.setInterval'(
    { clock },
    ms: unknown,
    ...[value, options]: [unknown, WaitOptions?]
  ) {
    // As in Node, a slow consumer gets the ticks that it has missed.
    for (let due = clock.monotonic() + delayOf(ms); ; due += delayOf(ms)) {
      await wait(clock, Math.max(0, due - clock.monotonic()), options);
      yield value;
    }
  },
  'timersPromises.scheduler.wait': ({ clock }, ms: unknown, options?: WaitOptions) =>
    wait(clock, delayOf(ms), options),
  'timersPromises.scheduler.yield': ({ clock }) => wait(clock, immediateMs),

  'os.uptime': ({ clock }) => clock.monotonic() / 1_000,
  'process.uptime': ({ clock }) =>
    (clock.monotonic() - (clock.application?.startedAt ?? 0)) / 1_000,
  'process.hrtime.bigint': ({ clock }) => BigInt(Math.round(clock.monotonic() * 1e6)),
  'process.hrtime': ({ clock, real }, since: [number, number] = [0, 0]) => {
    real(since);
    const nanoseconds = Math.round(clock.monotonic() * 1e6) - since[0] * 1e9 - since[1];
    return [Math.floor(nanoseconds / 1e9), nanoseconds % 1e9];
  },
};

/** Imitates the error with which Node's own functions report an abort. */
export function abortError(cause: unknown, message = 'The operation was aborted'): Error {
  const error = new Error(message, cause === undefined ? {} : { cause });
  return Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' });
}

function delayOf(ms: unknown): number {
  const delay = Number(ms);
  return delay >= 1 && delay <= delayMsMax ? Math.trunc(delay) : 1;
}

function wait(clock: Clock, ms: number, { ref, signal }: WaitOptions = {}): Promise<void> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => {
      timer.close();
      const error = abortError(signal?.reason);
      // Reject in a task of the process, so that a paused or crashed process does not continue.
      clock.sleep(0, () => reject(error));
    };
    signal?.addEventListener('abort', onAbort, { once: true });
    const timer = new VirtualTimer(clock, ms, () => {
      signal?.removeEventListener('abort', onAbort);
      resolve();
    });
    if (ref === false) timer.unref();
    if (signal?.aborted) onAbort();
  });
}
