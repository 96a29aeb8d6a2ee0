/** Message channels between programs on different nodes, over the peers' simulated network. */

import type { Connection } from '../../src/peer/runtime/transport.ts';
import { runStateOfSim, type Sim } from '../../src/sim/scenario/sim.ts';
import type { RunState } from '../../src/sim/state/run-state.ts';
import { Process } from '../../src/sim/world/process.ts';
import { currentRun } from '../../src/sim/world/run-context.ts';

/** Returns the URL on which a node's program listens for `service`. */
function urlOfService(node: string, service: string): string {
  return `ws://${node}:80/${encodeURIComponent(service)}`;
}

interface Receiver {
  readonly resolve: (message: unknown) => void;
  readonly reject: (error: Error) => void;
}

/**
 * One end of a channel between two programs. As long as the channel stays open, messages arrive
 * intact, in order and exactly once. Messages are serialized as JSON.
 */
export class SimChannel implements AsyncIterable<unknown> {
  /** The address of the other end, as a node id and a port. */
  readonly remote: string;
  readonly #runState: RunState;
  readonly #process: Process;
  readonly #connection: Connection;
  readonly #unsent: Uint8Array[] = [];
  readonly #arrived: unknown[] = [];
  readonly #receivers: Receiver[] = [];
  #state: 'connecting' | 'open' | 'closed';
  #reason = '';

  constructor(
    runState: RunState,
    process: Process,
    { connection, isOpen }: { readonly connection: Connection; readonly isOpen: boolean },
  ) {
    this.#runState = runState;
    this.#process = process;
    this.#connection = connection;
    this.#state = isOpen ? 'open' : 'connecting';
    this.remote = connection.remote;
    connection.attach({
      onOpen: () => this.#opened(),
      onMessage: (bytes) => this.#receive(bytes),
      onClose: (reason) => this.#closed(reason),
    });
  }

  /** Whether the channel is closed. A closed channel no longer sends or receives messages. */
  get isClosed(): boolean {
    return this.#state === 'closed';
  }

  /** Sends a JSON value. The message is lost if the channel closes before the message arrives. */
  send(message: unknown): void {
    const bytes = Buffer.from(JSON.stringify(message ?? null));
    if (this.#state === 'open') this.#connection.send(bytes);
    else if (this.#state === 'connecting') this.#unsent.push(bytes);
  }

  /**
   * Waits for the next message.
   *
   * @throws {Error} if the channel is closed and all of its messages have been read
   */
  receive(): Promise<unknown> {
    if (this.#arrived.length > 0) return Promise.resolve(this.#arrived.shift());
    if (this.isClosed) return Promise.reject(this.#closedError());
    const { waits } = this.#runState;
    const wait = waits.begin(this.#process, `is waiting for a message from ${this.remote}`);
    return new Promise((resolve, reject) => {
      this.#receivers.push({
        resolve: (message) => {
          waits.end(wait);
          resolve(message);
        },
        reject: (error) => {
          waits.end(wait);
          reject(error);
        },
      });
    });
  }

  /** Yields each message until the channel closes. */
  async *[Symbol.asyncIterator](): AsyncGenerator<unknown, void, void> {
    while (this.#arrived.length > 0 || !this.isClosed) {
      const message = await this.receive().catch(() => noMessage);
      if (message === noMessage) return;
      yield message;
    }
  }

  /**
   * Closes the channel after delivering the messages that were already sent. If the channel is
   * still connecting, those messages are lost.
   */
  close(reason = 'done'): void {
    if (this.isClosed) return;
    this.#connection.close(reason);
    this.#closed(reason);
  }

  #opened(): void {
    if (this.#state !== 'connecting') return;
    this.#state = 'open';
    for (const bytes of this.#unsent.splice(0)) this.#connection.send(bytes);
  }

  #receive(bytes: Uint8Array): void {
    if (this.isClosed) return;
    const message: unknown = parseMessage(bytes);
    if (message === noMessage) {
      this.#connection.destroy('Received a message that is not valid JSON');
      return;
    }
    const receiver = this.#receivers.shift();
    if (receiver === undefined) this.#arrived.push(message);
    else receiver.resolve(message);
  }

  #closed(reason: string): void {
    if (this.isClosed) return;
    this.#state = 'closed';
    this.#reason = reason;
    this.#runState.world.kernel.noteMicrotasks();
    for (const { reject } of this.#receivers.splice(0)) reject(this.#closedError());
  }

  #closedError(): Error {
    return new Error(`Cannot receive: the channel to ${this.remote} is closed (${this.#reason})`);
  }
}

/** A sentinel value that cannot equal any message. */
const noMessage = Symbol('ended');

/**
 * Parses a message, or returns `noMessage` if it is not valid JSON. `send` produces invalid JSON
 * for a function or a symbol.
 */
function parseMessage(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(bytes).toString());
  } catch {
    return noMessage;
  }
}

/** Opens a channel from the calling process to a service on a node. */
export function connect(sim: Sim, node: string, service: string): SimChannel {
  const { runState, process } = callerIn(sim);
  const transport = runState.world.network.transport(process, '', true);
  const connection = transport.dial(urlOfService(node, service));
  return new SimChannel(runState, process, { connection, isOpen: false });
}

/** Accepts channels for a service of the calling process. An error in `onChannel` fails the run. */
export function listen(
  sim: Sim,
  service: string,
  onChannel: (channel: SimChannel) => unknown,
): void {
  const { runState, process } = callerIn(sim);
  if (!process.isAlive) return;
  const url = urlOfService(process.name, service);
  void runState.world.network.transport(process, url, true).listen((connection) => {
    const channel = new SimChannel(runState, process, { connection, isOpen: true });
    runState.world.kernel.noteMicrotasks();
    new Promise((resolve) => resolve(onChannel(channel))).catch((error) => {
      if (process.isAlive) runState.fail(`node ${process.name}`, error);
    });
  });
}

function callerIn(sim: Sim): { readonly runState: RunState; readonly process: Process } {
  const runState = runStateOfSim.get(sim);
  const process = currentRun()?.clock;
  if (runState !== undefined && process instanceof Process) return { runState, process };
  throw new Error('Only a program can use channels');
}
