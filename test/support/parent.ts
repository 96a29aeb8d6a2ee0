/** The child's side of child.ts. An uncaught error terminates the child process. */

export interface Order {
  /** `null` if the parent needs no answer. */
  readonly id: number | null;
  readonly order: string;
  readonly args: readonly unknown[];
}

export interface Done {
  readonly type: 'done';
  readonly id: number;
  readonly answer: unknown;
}

const outbox: object[] = [];
process.on('disconnect', () => process.exit(1));

/** The messages of one turn of the event loop leave together. */
export function report(message: object): void {
  if (outbox.push(message) === 1) setImmediate(() => process.send?.(outbox.splice(0)));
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
