/** The parent's handle on a child process that executes its commands. The child uses parent.ts. */

import { type ChildProcess, type ForkOptions, fork } from 'node:child_process';
import { Worker } from 'node:worker_threads';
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

/** Sends orders to a process or thread that is already started, and receives its answers. */
export class Channel<Orders extends Methods<Orders>, News = never> {
  readonly #host: ChildProcess | Worker;
  readonly #pending = new Map<number, (done: Done) => void>();
  #lastOrder = 0;

  constructor(host: ChildProcess | Worker, hear?: (news: News) => void) {
    this.#host = host;
    host.on('message', (messages: Done[]) => {
      for (const message of messages) {
        if (message.type !== 'done') hear?.(message as News);
        else this.#pending.get(message.id)?.(message);
      }
    });
  }

  /** Gives an order that needs no answer. So the process may be stopped or dead. */
  post<O extends keyof Orders & string>(order: O, ...args: Parameters<Orders[O]>): void {
    this.send({ id: null, order, args });
  }

  /** Rejects if `serveOrders` reports an error, or if no answer arrives within `timeoutMs`. */
  protected request<T>(order: string, args: readonly unknown[], timeoutMs?: number): Promise<T> {
    const id = ++this.#lastOrder;
    this.send({ id, order, args });
    let timer: NodeJS.Timeout | undefined;
    return new Promise<T>((resolve, reject) => {
      this.#pending.set(id, ({ answer, error }) => {
        if (error === undefined) resolve(answer as T);
        else reject(Object.assign(new Error(), error));
      });
      if (timeoutMs === undefined) return;
      const late = new Error(`"${order}" got no answer within ${timeoutMs} ms`);
      timer = setTimeout(reject, timeoutMs, late).unref();
    }).finally(() => {
      clearTimeout(timer);
      this.#pending.delete(id);
    });
  }

  protected send(order: Order): void {
    if (this.#host instanceof Worker) this.#host.postMessage(order);
    else this.#host.send(order, () => {}); // the process may have been killed just now
  }
}

/** Starts a process that must answer in time, and must not exit until it is closed or killed. */
export class Child<Orders extends Methods<Orders>, News = never> extends Channel<Orders, News> {
  name: string;
  readonly process: ChildProcess;
  readonly #options: ChildOptions<News>;
  readonly #ended: Promise<void>;
  #expectedEnd: 0 | 'SIGKILL' | null = null;

  constructor(program: URL | string, options: ChildOptions<News>) {
    const { execArgv = [], execPath, fail, hear, name, serialization, setup } = options;
    const child = fork(program, [JSON.stringify(setup)], { execArgv, execPath, serialization });
    super(child, hear);
    this.name = name;
    this.#options = options;
    this.process = child;
    this.process.on('error', fail);
    this.#ended = new Promise((resolve) => {
      this.process.on('close', (code, signal) => {
        const end = signal ?? code;
        if (end !== this.#expectedEnd) fail(new Error(`Process ${this.name} exited with ${end}`));
        resolve();
      });
    });
  }

  dispatch<O extends keyof Orders & string>(
    order: O,
    ...args: Parameters<Orders[O]>
  ): Promise<Awaited<ReturnType<Orders[O]>>> {
    return this.#inTime(`finish "${order}"`, this.request(order, args));
  }

  /** Gives the order `close`. The process must then end by itself. */
  close(...args: unknown[]): Promise<void> {
    this.#expectedEnd = 0;
    this.send({ id: null, order: 'close', args });
    return this.#inTime('close and exit', this.#ended);
  }

  /** Ends a stopped process, too. */
  kill(): Promise<void> {
    if (this.process.kill('SIGKILL')) this.#expectedEnd = 'SIGKILL';
    return this.#ended;
  }

  #inTime<T>(what: string, promise: Promise<T>): Promise<T> {
    const { fail, patienceMs } = this.#options;
    if (patienceMs === Infinity) return promise;
    const late = new Error(`Process ${this.name} did not ${what} within ${patienceMs} ms`);
    const watchdog = setTimeout(fail, patienceMs, late).unref();
    return promise.finally(() => clearTimeout(watchdog));
  }
}
