/**
 * Questions and answers in JSON, over a link or the connection of an observer.
 *
 * A message travels in parts: `[observerMark, kind, ...bytes]`. The next part leaves only after the
 * receiver has confirmed the last one. So at most one part is ever ahead of a frame of the core.
 *
 * The first bytes of a message say what it is, and so how large it may be. The receiver keeps and
 * parses only a message within these limits.
 */

import { observerMark } from '../../peer/connections/observer-gate.ts';
import { isRecord } from '../../peer/options/checks.ts';
import { isAmount, isTime, type Shape } from '../../peer/options/shapes.ts';
import type { Runtime } from '../../peer/runtime/runtime.ts';
import { wait } from '../../peer/runtime/wait.ts';
import { JsonGauge, type JsonLimits } from './json-gauge.ts';
import { isQuestion, limitMax, type Question } from './questions.ts';

export interface ChannelSetup {
  readonly runtime: Pick<Runtime, 'monotonic' | 'setTimer' | 'wall'>;
  /** At least `partBytesMin`. */
  readonly partBytes: number;
  readonly receivedBytesMax: number;
  /** How many questions of the other side may be open. */
  readonly questionsMax: number;
  send(bytes: Uint8Array): void;
  /** Resolves to `undefined` to decline. Never rejects. */
  answer(question: Question): Promise<unknown>;
  /** The other side broke the format. The channel has dropped the message. */
  onMalformed(): void;
}

export interface Answer<T> {
  readonly value: T;
  readonly roundTripMs: number;
  readonly clockOffsetMs: number;
}

export type NoAnswer = 'declined' | 'timeout' | 'malformed' | 'closed';

/** The limit for one message, and for all unsent messages of a channel. */
export const messageBytesMax: number = 16 * 1024 * 1024;

/** A few more short messages fit, so that a full channel can still decline. */
const spareBytes = 4_096;
const unsentMax = 256;

/** Only the last part of a message may be shorter. So a message has about 1,000 parts at most. */
const partBytesMin = 16 * 1024;

/** The report of 10,000 names with a holder and a waiter each has about 200,000 values. */
export const valuesMax = 500_000;

/** For a message that is no answer. Only a question that lists names is long. */
const shortLimits: JsonLimits = { bytesMax: 16 * 1024, valuesMax: 1_000 };
const namesHead = /^\{"id":\d+,"question":\{"type":"(claims|locked|named-runs|permits|queues)",/;
const answerHead = /^\{"id":(\d+),"value":/;
const headBytes = 64;

const kinds = Object.freeze({ part: 0, lastPart: 1, confirmation: 2 });

type Reply = { readonly value: unknown; readonly at: number } | NoAnswer;

/** A message whose last part is still to come. */
type Incoming =
  | { readonly state: 'dropped' }
  | {
      readonly state: 'kept';
      /** The id of the question that the message answers; `null` for other messages. */
      readonly answers: number | null;
      readonly gauge: JsonGauge;
      readonly parts: Buffer[];
    };

const dropped: Incoming = Object.freeze({ state: 'dropped' });

export class Channel {
  readonly #setup: ChannelSetup;
  readonly #asked = new Map<number, (reply: Reply) => void>();
  #lastId = 0;
  #answering = 0;
  #unsent: Buffer[] = [];
  #isConfirmed = true;
  #incoming: Incoming | null = null;
  #isClosed = false;

  constructor(setup: ChannelSetup) {
    this.#setup = setup;
  }

  /** Never rejects. */
  async ask<T>(question: Question, shape: Shape<T>, ms: number): Promise<Answer<T> | NoAnswer> {
    if (this.#isClosed) return 'closed';
    const { runtime } = this.#setup;
    const id = ++this.#lastId;
    const startedMs = runtime.monotonic();
    if (!this.#post({ id, question }, messageBytesMax - spareBytes)) return 'declined';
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
    if (mark !== observerMark || kind > kinds.confirmation) return this.#setup.onMalformed();
    if (kind === kinds.confirmation) {
      this.#isConfirmed = true;
      return this.#sendPart();
    }
    const part = bytes.subarray(2);
    const isLast = kind === kinds.lastPart;
    if (part.length < (isLast ? 1 : partBytesMin)) {
      this.#incoming = null;
      return this.#setup.onMalformed();
    }
    // A dropped part is confirmed too. Otherwise, the sender could never send another message.
    this.#setup.send(Uint8Array.of(observerMark, kinds.confirmation));
    const incoming = this.#keep(this.#incoming ?? this.#begin(part), part);
    this.#incoming = isLast || this.#isClosed ? null : incoming;
    if (!isLast || incoming.state === 'dropped') return;
    if (incoming.answers === null) this.#onMessage(parse(incoming.parts));
    else this.#onAnswer(incoming.answers, parse(incoming.parts));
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
    const answers = id === undefined ? null : Number(id);
    const bytesMax = this.#setup.receivedBytesMax;
    let limits = shortLimits;
    if (answers !== null) limits = { bytesMax, valuesMax };
    else if (namesHead.test(head)) limits = { bytesMax, valuesMax: limitMax + limits.valuesMax };
    return { state: 'kept', answers, gauge: new JsonGauge(limits), parts: [] };
  }

  #keep(incoming: Incoming, part: Uint8Array): Incoming {
    if (incoming.state === 'dropped') return dropped;
    const { answers, gauge, parts } = incoming;
    // An answer that comes after its timeout is no fault.
    if (answers !== null && !this.#asked.has(answers)) return dropped;
    if (gauge.add(part)) {
      parts.push(Buffer.from(part));
      return incoming;
    }
    if (answers === null) this.#setup.onMalformed();
    else this.#settle(answers, 'declined');
    return dropped;
  }

  #onAnswer(id: number, message: unknown): void {
    const { value, at } = isRecord(message) ? message : { value: null, at: null };
    this.#settle(id, isTime(at) ? { value, at } : 'malformed');
    if (message === undefined) this.#setup.onMalformed();
  }

  #onMessage(message: unknown): void {
    if (!isRecord(message) || !isAmount(message.id)) return this.#setup.onMalformed();
    const { id, question, value } = message;
    if (question !== undefined) void this.#answer(id, question);
    else this.#settle(id, value === undefined ? 'declined' : 'malformed');
  }

  /** A question gets one reply, so it lets the other side send one large message. */
  #settle(id: number, reply: Reply): void {
    this.#asked.get(id)?.(reply);
  }

  /** Declines an unknown question, which may come from a later version. */
  async #answer(id: number, question: unknown): Promise<void> {
    const { answer, questionsMax, runtime } = this.#setup;
    if (isQuestion(question) && this.#answering + this.#unsent.length < questionsMax) {
      this.#answering += 1;
      const value = await answer(question);
      this.#answering -= 1;
      if (this.#post({ id, value, at: Math.round(runtime.wall()) }, messageBytesMax - spareBytes))
        return;
    }
    this.#post({ id }, messageBytesMax);
  }

  /** Returns whether there was room for the message. */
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
    if (message === undefined || !this.#isConfirmed) return;
    const { partBytes, send } = this.#setup;
    const isLast = message.length <= partBytes;
    if (isLast) this.#unsent.shift();
    else this.#unsent[0] = message.subarray(partBytes);
    this.#isConfirmed = false;
    const head = Uint8Array.of(observerMark, isLast ? kinds.lastPart : kinds.part);
    send(Buffer.concat([head, message.subarray(0, partBytes)]));
  }
}

/** An answer can be longer than the longest string. */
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
 * What to add to the times of an answer, to have them by this peer's clock. Whole seconds keep the
 * time of an event the same from one report to the next.
 */
export function shiftOf({ clockOffsetMs, roundTripMs }: Answer<unknown>): number {
  return Math.abs(clockOffsetMs) <= roundTripMs ? 0 : -Math.round(clockOffsetMs / 1_000) * 1_000;
}
