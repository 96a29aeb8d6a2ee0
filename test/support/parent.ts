/** The child's side of child.ts. An uncaught error terminates the child process. */

import { parentPort } from 'node:worker_threads';

export interface Order {
  /** `null` if the parent needs no answer. */
  readonly id: number | null;
  readonly order: string;
  readonly args: readonly unknown[];
}

export interface Done {
  readonly type: 'done';
  readonly id: number;
  readonly answer?: unknown;
  readonly error?: { readonly code: unknown; readonly message: string };
}

const outbox: object[] = [];
process.on('disconnect', () => process.exit(1));

/** The messages of one turn of the event loop leave together. */
export function report(message: object): void {
  if (outbox.push(message) === 1) setImmediate(flush);
}

function flush(): void {
  if (parentPort === null) process.send?.(outbox.splice(0));
  else parentPort.postMessage(outbox.splice(0));
}

/** An order calls the method of its name, in each target that has it. The first one answers. */
export function takeOrders(...targets: readonly object[]): void {
  process.on('message', async ({ id, order, args }: Order) => {
    const calls = targets
      .filter((target) => order in target)
      .map((target) => Reflect.apply(Reflect.get(target, order), target, args));
    if (calls.length === 0) throw new Error(`No target implements the command ${order}`);
    const [answer] = await Promise.all(calls);
    if (id !== null) report({ type: 'done', id, answer } satisfies Done);
    // The process now ends by itself, unless a closed peer has left a timer or a socket.
    if (order === 'close') process.channel?.unref();
  });
}

/**
 * For orders that may fail. If `execute` returns a promise that rejects, the parent gets the error
 * and this process or thread keeps running. If `execute` throws, the error is uncaught.
 */
export function serveOrders(execute: (order: string, args: readonly unknown[]) => unknown): void {
  (parentPort ?? process).on('message', ({ id, order, args }: Order) => {
    const reply = (outcome: Pick<Done, 'answer' | 'error'>): void => {
      if (id !== null) report({ type: 'done', id, ...outcome } satisfies Done);
    };
    Promise.resolve(execute(order, args)).then(
      (answer) => reply({ answer }),
      (error) => reply({ error: { code: error?.code, message: error?.message ?? String(error) } }),
    );
  });
}
