/** The parent's handle on a child process that executes its commands. The child uses parent.ts. */

import { type ChildProcess, type ForkOptions, fork } from 'node:child_process';
import type { Done, Order } from './parent.ts';

export interface ChildOptions<News>
  extends Pick<ForkOptions, 'execArgv' | 'execPath' | 'serialization'> {
  readonly name: string;
  /** The argument of the program, which gets it as JSON. */
  readonly setup: unknown;
  /** Timeout for a command, and for the exit after `close()`. `Infinity` disables it. */
  readonly patienceMs: number;
  hear?(news: News): void;
  /** Is called if the process is late, or ends unasked. */
  fail(error: Error): void;
}

type Methods<Orders> = Record<keyof Orders, (...args: never[]) => unknown>;

export class Child<Orders extends Methods<Orders>, News = never> {
  name: string;
  readonly process: ChildProcess;
  readonly #options: ChildOptions<News>;
  readonly #answers = new Map<number, (answer: never) => void>();
  readonly #ended: Promise<void>;
  #lastOrder = 0;
  #expectedEnd: 0 | 'SIGKILL' | null = null;

  constructor(program: URL | string, options: ChildOptions<News>) {
    const { execArgv = [], execPath, fail, hear, name, serialization, setup } = options;
    this.name = name;
    this.#options = options;
    this.process = fork(program, [JSON.stringify(setup)], { execArgv, execPath, serialization });
    this.process.on('error', fail);
    this.process.on('message', (messages: Done[]) => {
      for (const message of messages) {
        if (message.type !== 'done') hear?.(message as News);
        else this.#answers.get(message.id)?.(message.answer as never);
      }
    });
    this.#ended = new Promise((resolve) => {
      this.process.on('close', (code, signal) => {
        const end = signal ?? code;
        if (end !== this.#expectedEnd) fail(new Error(`Process ${this.name} exited with ${end}`));
        resolve();
      });
    });
  }

  tell<O extends keyof Orders & string>(
    order: O,
    ...args: Parameters<Orders[O]>
  ): Promise<Awaited<ReturnType<Orders[O]>>> {
    const id = ++this.#lastOrder;
    this.#send({ id, order, args });
    const answer = new Promise<never>((resolve) => this.#answers.set(id, resolve));
    return this.#inTime(`finish "${order}"`, answer).finally(() => this.#answers.delete(id));
  }

  /** Gives an order that needs no answer. So the process may be stopped or dead. */
  post<O extends keyof Orders & string>(order: O, ...args: Parameters<Orders[O]>): void {
    this.#send({ id: null, order, args });
  }

  /** Gives the order `close`. The process must then end by itself. */
  close(...args: unknown[]): Promise<void> {
    this.#expectedEnd = 0;
    this.#send({ id: null, order: 'close', args });
    return this.#inTime('close and exit', this.#ended);
  }

  /** Ends a stopped process, too. */
  kill(): Promise<void> {
    if (this.process.kill('SIGKILL')) this.#expectedEnd = 'SIGKILL';
    return this.#ended;
  }

  #send(order: Order): void {
    this.process.send(order, () => {}); // the process may have been killed just now
  }

  #inTime<T>(what: string, promise: Promise<T>): Promise<T> {
    const { fail, patienceMs } = this.#options;
    if (patienceMs === Infinity) return promise;
    const late = new Error(`Process ${this.name} did not ${what} within ${patienceMs} ms`);
    const watchdog = setTimeout(fail, patienceMs, late).unref();
    return promise.finally(() => clearTimeout(watchdog));
  }
}
