/**
 * Exchanges JSON queries and responses over a link or an observer's connection.
 *
 * A message is sent in chunks, called parts: `[observerMark, kind, ...bytes]`. Each part must be
 * acknowledged before the next is sent, so at most one part can delay a frame from the core.
 *
 * The first bytes of a message identify its type, which determines its size limits. The receiver
 * buffers and parses a message only if it is within those limits.
 */

import { isAmount, isRecord, isTime, type Shape } from '../../peer/codec/shapes.ts';
import { observerMark } from '../../peer/connections/observer-gate.ts';
import type { Runtime } from '../../peer/runtime/runtime.ts';
import { wait } from '../../peer/runtime/wait.ts';
import { JsonLimiter, type JsonLimits } from './json-limits.ts';
import { isQuery, limitMax, type Query } from './queries.ts';

export interface ChannelSetup {
  readonly runtime: Pick<Runtime, 'monotonic' | 'setTimer' | 'wall'>;
  /** Maximum size of a sent part, in bytes. Must be at least `partBytesMin`. */
  readonly partBytes: number;
  readonly receivedBytesMax: number;
  /** Maximum number of pending queries from the other side. */
  readonly queriesMax: number;
  send(bytes: Uint8Array): void;
  /** Handles a query. Resolves to `undefined` to decline it, and never rejects. */
  answer(query: Query): Promise<unknown>;
  /** Called when the other side sends a malformed message, which the channel drops. */
  onMalformed(): void;
}

export interface Answer<T> {
  readonly value: T;
  readonly roundTripMs: number;
  readonly clockOffsetMs: number;
}

export type NoAnswer = 'declined' | 'timeout' | 'malformed' | 'closed';

/** Maximum size of one message, and of all unsent messages on a channel, in bytes. */
export const messageBytesMax: number = 16 * 1024 * 1024;

/** Space reserved for short messages, so that a full channel can still decline queries. */
const spareBytes = 4_096;
const unsentMax = 256;

/** Minimum size of every part but the last. It limits a message to about 1,000 parts. */
const partBytesMin = 16 * 1024;

/**
 * Maximum number of JSON values in a response. A report of 10,000 names, each with one holder and
 * one waiter, contains about 200,000.
 */
export const valuesMax = 500_000;

/** Limits for all messages except responses and the queries that list names (`namesHead`). */
const shortLimits: JsonLimits = { bytesMax: 16 * 1024, valuesMax: 1_000 };
const namesHead = /^\{"id":\d+,"question":\{"type":"(claims|locked|named-runs|permits|queues)",/;
const answerHead = /^\{"id":(\d+),"value":/;
const headBytes = 64;

const kinds = Object.freeze({ part: 0, lastPart: 1, acknowledgment: 2 });

type Reply = { readonly value: unknown; readonly at: number } | NoAnswer;

/** A partially received message. */
type Incoming =
  | { readonly state: 'dropped' }
  | {
      readonly state: 'kept';
      /** ID of the query that this message responds to, or `null` if it is not a response. */
      readonly respondsTo: number | null;
      readonly limiter: JsonLimiter;
      readonly parts: Buffer[];
    };

const dropped: Incoming = Object.freeze({ state: 'dropped' });

export class Channel {
  readonly #setup: ChannelSetup;
  readonly #asked = new Map<number, (reply: Reply) => void>();
  #lastId = 0;
  #answering = 0;
  #unsent: Buffer[] = [];
  #isAcknowledged = true;
  #incoming: Incoming | null = null;
  #isClosed = false;

  constructor(setup: ChannelSetup) {
    this.#setup = setup;
  }

  /** Sends a query, and resolves to the response or the reason there is none. Never rejects. */
  async ask<T>(query: Query, shape: Shape<T>, ms: number): Promise<Answer<T> | NoAnswer> {
    if (this.#isClosed) return 'closed';
    const { runtime } = this.#setup;
    const id = ++this.#lastId;
    const startedMs = runtime.monotonic();
    if (!this.#post({ id, question: query }, messageBytesMax - spareBytes)) return 'declined';
    const reply = await wait<Reply>({ runtime, ms }, (resolve) => {
      this.#asked.set(id, resolve);
      return () => this.#asked.delete(id);
    });
    if (reply === undefined) return 'timeout';
    if (typeof reply === 'string') return reply;
    const roundTripMs = Math.round((runtime.monotonic() - startedMs) * 100) / 100;
    const clockOffsetMs = reply.at - Math.round(runtime.wall() - roundTripMs / 2);
    return shape(reply.value) ? { value: reply.value, roundTripMs, clockOffsetMs } : 'malformed';
  }

  receive(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    const [mark, kind = Number.POSITIVE_INFINITY] = bytes;
    if (mark !== observerMark || kind > kinds.acknowledgment) return this.#setup.onMalformed();
    if (kind === kinds.acknowledgment) {
      this.#isAcknowledged = true;
      return this.#sendPart();
    }
    const part = bytes.subarray(2);
    const isLast = kind === kinds.lastPart;
    if (part.length < (isLast ? 1 : partBytesMin)) {
      this.#incoming = null;
      return this.#setup.onMalformed();
    }
    // Acknowledge even a dropped part, or the sender could never send another message.
    this.#setup.send(Uint8Array.of(observerMark, kinds.acknowledgment));
    const incoming = this.#keep(this.#incoming ?? this.#begin(part), part);
    this.#incoming = isLast || this.#isClosed ? null : incoming;
    if (!isLast || incoming.state === 'dropped') return;
    if (incoming.respondsTo === null) this.#onMessage(parse(incoming.parts));
    else this.#onAnswer(incoming.respondsTo, parse(incoming.parts));
  }

  close(why: NoAnswer = 'closed'): void {
    this.#isClosed = true;
    this.#unsent = [];
    this.#incoming = null;
    for (const resolve of this.#asked.values()) resolve(why);
  }

  #begin(part: Uint8Array): Incoming {
    const head = String.fromCharCode(...part.subarray(0, headBytes));
    const id = answerHead.exec(head)?.[1];
    const respondsTo = id === undefined ? null : Number(id);
    const bytesMax = this.#setup.receivedBytesMax;
    let limits = shortLimits;
    if (respondsTo !== null) limits = { bytesMax, valuesMax };
    else if (namesHead.test(head)) limits = { bytesMax, valuesMax: limitMax + limits.valuesMax };
    return { state: 'kept', respondsTo, limiter: new JsonLimiter(limits), parts: [] };
  }

  #keep(incoming: Incoming, part: Uint8Array): Incoming {
    if (incoming.state === 'dropped') return dropped;
    const { respondsTo, limiter, parts } = incoming;
    // A response may arrive after its query has timed out. That is not an error.
    if (respondsTo !== null && !this.#asked.has(respondsTo)) return dropped;
    if (limiter.add(part)) {
      parts.push(Buffer.from(part));
      return incoming;
    }
    if (respondsTo === null) this.#setup.onMalformed();
    else this.#settle(respondsTo, 'declined');
    return dropped;
  }

  #onAnswer(id: number, message: unknown): void {
    const { value, at } = isRecord(message) ? message : { value: null, at: null };
    this.#settle(id, isTime(at) ? { value, at } : 'malformed');
    if (message === undefined) this.#setup.onMalformed();
  }

  #onMessage(message: unknown): void {
    if (!isRecord(message) || !isAmount(message.id)) return this.#setup.onMalformed();
    const { id, question: query, value } = message;
    if (query !== undefined) void this.#answer(id, query);
    else this.#settle(id, value === undefined ? 'declined' : 'malformed');
  }

  /**
   * Resolves a pending query. Further replies to that query are dropped, so the other side can send
   * at most one large response per query.
   */
  #settle(id: number, reply: Reply): void {
    this.#asked.get(id)?.(reply);
  }

  /** Responds to a query. Declines an unknown query, because it may come from a newer version. */
  async #answer(id: number, query: unknown): Promise<void> {
    const { answer, queriesMax, runtime } = this.#setup;
    if (isQuery(query) && this.#answering + this.#unsent.length < queriesMax) {
      this.#answering += 1;
      const value = await answer(query);
      this.#answering -= 1;
      if (this.#post({ id, value, at: Math.round(runtime.wall()) }, messageBytesMax - spareBytes))
        return;
    }
    this.#post({ id }, messageBytesMax);
  }

  /** Queues a message for sending, and returns whether there was room for it. */
  #post(message: object, bytesMax: number): boolean {
    if (this.#isClosed || this.#unsent.length >= unsentMax) return false;
    const bytes = encode(message);
    if (bytes === undefined) return false;
    if (this.#unsent.reduce((sum, { length }) => sum + length, bytes.length) > bytesMax)
      return false;
    this.#unsent.push(bytes);
    this.#sendPart();
    return true;
  }

  #sendPart(): void {
    const [message] = this.#unsent;
    if (message === undefined || !this.#isAcknowledged) return;
    const { partBytes, send } = this.#setup;
    const isLast = message.length <= partBytes;
    if (isLast) this.#unsent.shift();
    else this.#unsent[0] = message.subarray(partBytes);
    this.#isAcknowledged = false;
    const head = Uint8Array.of(observerMark, isLast ? kinds.lastPart : kinds.part);
    send(Buffer.concat([head, message.subarray(0, partBytes)]));
  }
}

/** Serializes a message. Returns `undefined` on failure, as when it exceeds V8's string limit. */
function encode(message: object): Buffer | undefined {
  try {
    return Buffer.from(JSON.stringify(message));
  } catch {
    return undefined;
  }
}

function parse(parts: readonly Buffer[]): unknown {
  try {
    return JSON.parse(Buffer.concat(parts).toString());
  } catch {
    return undefined;
  }
}

/**
 * Returns the milliseconds to add to a response's timestamps to convert them to this peer's clock.
 * Rounding to whole seconds keeps an event's time stable from one report to the next.
 */
export function clockShiftOf({ clockOffsetMs, roundTripMs }: Answer<unknown>): number {
  return Math.abs(clockOffsetMs) <= roundTripMs ? 0 : -Math.round(clockOffsetMs / 1_000) * 1_000;
}
