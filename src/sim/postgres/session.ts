/** A real connection to PostgreSQL that sends one batch at a time. Use it outside the run. */

import { connect, type Socket } from 'node:net';
import { nodeTimers } from '../../peer/runtime/node-timers.ts';
import type { Address } from '../world/tcp.ts';
import type { Batch } from './client-stream.ts';

/** Authentication codes that need no response: success, and the last step of SCRAM. */
const finalAuthenticationCodes = [0, 12];

/** The server messages of which each Parse, Bind, Close, Describe or Execute gets exactly one. */
const completionTypes = '123TnCIs';

/** The error field with the code of a timeout, a cancellation or a termination. */
const interruption = /\0C(25P0[34]|55P03|57014|57P0\d)\0/;

/** A SELECT is assumed to only read, unless it starts with a call, as in `select transfer($1)`. */
const read = /^\s*select\b(?!\s+(\*\s+from\s+)?[\w."]+\s*\()/i;

const flush = Buffer.from('H\0\0\0\x04');
const sync: Batch = { types: 'S', bytes: Buffer.from('S\0\0\0\x04'), statements: [] };

export class Session {
  readonly queue: Batch[] = [];
  /** The process id of the session's backend. */
  pid = 0;
  isBlocked = false;
  isClosed = false;
  /** Whether a statement outside a transaction waits for `commit()`, so that others overlap it. */
  isHeld = false;
  /** Whether the server has interrupted this session at a moment that depends on real time. */
  wasInterrupted = false;
  /** Why the run cannot continue, and what to do about it. */
  problem: string | null = null;
  readonly #address: Address;
  #socket: Socket | undefined;
  #running: Batch | undefined;
  #completions = 0;
  #isInTransaction = false;
  /** After an error, the server ignores all messages until the next Sync. */
  #isSkipping = false;
  #unparsed: Buffer[] = [];
  /** Number of bytes that the next message still lacks, once its length is known. */
  #missingBytes = 0;
  /** A partial response is held back, because its length depends on real time. */
  #partial: Buffer[] = [];
  #output: Buffer[] = [];
  #onFinished = (): void => {};

  constructor(address: Address) {
    this.#address = address;
  }

  get isBusy(): boolean {
    return this.#running !== undefined;
  }

  /** @returns whether there was a batch that could be sent */
  sendNext({ canHold }: { readonly canHold: boolean }): boolean {
    if (this.isBusy || this.isClosed || this.isHeld) return false;
    const next = this.queue.shift();
    if (next === undefined) return false;
    this.isHeld = canHold && !this.#isInTransaction && commitsAtSync(next);
    const batch = this.isHeld ? withoutSync(next) : next;
    this.#running = batch;
    this.#completions = 0;
    this.#socket ??= this.#connect();
    this.#socket.write(batch.bytes);
    if (batch.types.endsWith('X')) this.#socket.end();
    if (this.#isFlushed) this.#finish();
    return true;
  }

  /** Waits until the running batch has its response, for at most `ms` of real time. */
  async untilFinished(ms: number): Promise<void> {
    if (!this.isBusy) return;
    await new Promise<void>((resolve) => {
      const timer = nodeTimers.setTimeout(resolve, ms);
      this.#onFinished = () => resolve(nodeTimers.clearTimeout(timer));
    });
  }

  /** Queues the Sync that a held statement lacks. */
  commit(): void {
    if (this.isHeld) this.queue.unshift(sync);
    this.isHeld = false;
  }

  takeOutput(): Buffer {
    return Buffer.concat(this.#output.splice(0));
  }

  /** Waits for at most `ms` until the server has rolled back and closed the connection. */
  async close(ms: number): Promise<void> {
    const socket = this.#socket;
    if (socket === undefined || this.isClosed) return;
    socket.setTimeout(ms, () => socket.destroy());
    await new Promise((resolve) => socket.end().once('close', resolve));
  }

  #connect(): Socket {
    const { host, port } = this.#address;
    return connect({ host, port, noDelay: true })
      .on('data', (bytes: Buffer) => this.#onData(bytes))
      .on('error', ({ code }: NodeJS.ErrnoException) => {
        if (this.pid === 0 && code !== 'ECONNRESET' && code !== 'EPIPE')
          this.problem = `Cannot reach PostgreSQL at ${host}:${port} (${code}). Start the server`;
      })
      .on('close', () => {
        this.isClosed = true;
        this.#finish();
      });
  }

  #onData(bytes: Buffer): void {
    this.#unparsed.push(bytes);
    this.#missingBytes -= bytes.length;
    if (this.#missingBytes > 0) return;
    let rest = Buffer.concat(this.#unparsed);
    while (rest.length >= 5 && rest.length > rest.readUInt32BE(1)) {
      const message = rest.subarray(0, 1 + rest.readUInt32BE(1));
      rest = rest.subarray(message.length);
      this.#partial.push(message);
      this.#onMessage(message.toString('latin1', 0, 1), message.subarray(5));
    }
    this.#unparsed = [rest];
    this.#missingBytes = rest.length < 5 ? 0 : 1 + rest.readUInt32BE(1) - rest.length;
  }

  #onMessage(type: string, body: Buffer): void {
    if (type === 'E' && interruption.test(String(body))) this.wasInterrupted = true;
    if (type === 'Z') this.#isInTransaction = String(body) !== 'I';
    if (type === 'K') this.pid = body.readInt32BE(0);
    if (type === 'E' || type === 'Z') this.#isSkipping = type === 'E';
    if (completionTypes.includes(type)) this.#completions += 1;
    if ('GHW'.includes(type))
      this.problem =
        'Cannot use COPY in a simulation. Use INSERT or SELECT, or wrap it in sim.real()';
    if (type === 'C' && String(body).startsWith('LISTEN'))
      this.problem = 'Cannot use LISTEN in a simulation. Make the service poll in this test';
    const needsPassword = type === 'R' && !finalAuthenticationCodes.includes(body.readInt32BE(0));
    if (type === 'Z' || needsPassword || this.#isFlushed) this.#finish();
  }

  /** A Flush has no response of its own, so its batch ends when the other messages have theirs. */
  get #isFlushed(): boolean {
    const types = this.#running?.types ?? '';
    return types.endsWith('H') && (this.#isSkipping || this.#completions >= types.length - 1);
  }

  #finish(): void {
    this.#running = undefined;
    this.isBlocked = false;
    // A client must not see the result of a write before its commit, which can wait for a lock.
    const awaitsSync = this.isHeld || this.queue[0] === sync;
    if (this.isClosed || !awaitsSync) this.#output.push(Buffer.concat(this.#partial.splice(0)));
    this.#onFinished();
  }
}

/** In the extended protocol, a write outside a transaction commits at Sync, not at Execute. */
function commitsAtSync({ statements, types }: Batch): boolean {
  return types.endsWith('ES') && statements.some(({ sql }) => !read.test(sql));
}

/** Replaces the final Sync with a Flush, which makes the server respond without committing. */
function withoutSync({ bytes, statements, types }: Batch): Batch {
  return {
    types: `${types.slice(0, -1)}H`,
    bytes: Buffer.concat([bytes.subarray(0, -sync.bytes.length), flush]),
    statements,
  };
}
