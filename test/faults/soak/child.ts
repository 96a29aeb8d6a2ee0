/** One process of the soak, seen from its parent. */

import { type ChildProcess, fork } from 'node:child_process';
import type { News } from './callers.ts';
import type { Orders, Setup, ToParent } from './instance.ts';

export interface Listener {
  hear(news: News): void;
  fail(error: Error): void;
}

/** How long an order, or the end of a process, may take. */
export const patienceMs = 120_000;

/** V8's optimisers keep adding data that its statistics of code leave out, as a leak would. */
const execArgv = ['--expose-gc', '--no-opt', '--no-maglev'];

export class Child {
  /** The id of its peer, once it works. */
  id = '';
  readonly #process: ChildProcess;
  readonly #listener: Listener;
  readonly #answers = new Map<number, (answer: never) => void>();
  readonly #ended: Promise<void>;
  #lastOrder = 0;
  #expectedEnd: 0 | 'SIGKILL' | null = null;

  constructor(setup: Setup, listener: Listener) {
    const program = new URL('./instance.js', import.meta.url);
    this.#listener = listener;
    this.#process = fork(program, [JSON.stringify(setup)], { execArgv });
    this.#process.on('error', listener.fail);
    this.#process.on('message', (messages: ToParent[]) => {
      for (const message of messages) {
        if (message.type !== 'done') listener.hear(message);
        else this.#answers.get(message.id)?.(message.answer as never);
      }
    });
    this.#ended = new Promise((resolve) => {
      this.#process.on('close', (code, signal) => {
        if ((signal ?? code) === this.#expectedEnd) resolve();
        else listener.fail(new Error(`Instance ${this.id} ended with ${signal ?? `code ${code}`}`));
      });
    });
  }

  tell<O extends keyof Orders>(order: O): Promise<Awaited<ReturnType<Orders[O]>>> {
    const id = ++this.#lastOrder;
    this.#process.send({ id, order });
    const answer = new Promise<never>((resolve) => this.#answers.set(id, resolve));
    return this.#inTime(`done "${order}"`, answer).finally(() => this.#answers.delete(id));
  }

  async close(): Promise<void> {
    this.#expectedEnd = 0;
    await this.tell('close');
    await this.#inTime('ended by itself', this.#ended);
  }

  kill(): Promise<void> {
    this.#expectedEnd = 'SIGKILL';
    this.#process.kill('SIGKILL');
    return this.#ended;
  }

  #inTime<T>(what: string, promise: Promise<T>): Promise<T> {
    const late = new Error(`Instance ${this.id} has not ${what} after ${patienceMs} ms`);
    const watchdog = setTimeout(this.#listener.fail, patienceMs, late);
    return promise.finally(() => clearTimeout(watchdog));
  }
}
