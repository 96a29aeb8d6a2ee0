/**
 * The callers of one name share a call: one leads, and the others wait for its outcome. If that
 * does not serve them, only the first of them wakes, and leads. So a failure has a constant cost.
 */

import { Table } from '../../protocol/collections/table.ts';
import { listen } from './listen.ts';

export interface Caller<Result> {
  readonly signal: AbortSignal | undefined;
  /** Runs in the asynchronous context of its caller. */
  lead(): Promise<Result>;
  /** Whether the result of another caller serves this one. */
  accepts(result: Result): boolean;
  /** Whether the waiters get the error of `lead` too. */
  sharesError(): boolean;
}

interface Waiter<Result> {
  readonly caller: Caller<Result>;
  /** With `null`, this waiter leads. */
  resolve(result: Result | null): void;
  reject(error: unknown): void;
}

export class SharedCalls<Result extends object> {
  /** A name is here while it has a leader. */
  readonly #lines = new Map<string, Table<number, Waiter<Result>>>();
  #lastWaiter = 0;

  async join(name: string, caller: Caller<Result>): Promise<Result> {
    const line = this.#lines.get(name) ?? new Table<number, Waiter<Result>>();
    const shared = this.#lines.has(name) ? await this.#wait(line, caller) : null;
    if (shared !== null) return shared;
    this.#lines.set(name, line);
    try {
      const result = await caller.lead();
      for (const it of [...line.values()]) if (it.caller.accepts(result)) it.resolve(result);
      return result;
    } catch (error) {
      if (caller.sharesError()) for (const waiter of [...line.values()]) waiter.reject(error);
      throw error;
    } finally {
      if (line.size === 0) this.#lines.delete(name);
      line.firstValue()?.resolve(null);
    }
  }

  #wait(line: Table<number, Waiter<Result>>, caller: Caller<Result>): Promise<Result | null> {
    return new Promise((resolve, reject) => {
      const number = ++this.#lastWaiter;
      const leaving =
        <T>(settle: (outcome: T) => void) =>
        (outcome: T): void => {
          line.delete(number);
          stopListening?.();
          settle(outcome);
        };
      const stopListening = listen(caller.signal, leaving(reject));
      line.set(number, { caller, resolve: leaving(resolve), reject: leaving(reject) });
    });
  }
}
