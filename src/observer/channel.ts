/**
 * Questions and answers in JSON, over a link or the connection of an observer.
 *
 * A message travels in parts: `[observerMark, kind, ...bytes]`. The next part leaves only after the
 * receiver has confirmed the last one. So at most one part is ever ahead of a frame of the core.
 */

import { observerMark } from '../peer/links/observer-gate.ts';
import { isRecord } from '../peer/options/option-checks.ts';
import type { Runtime } from '../peer/runtime/runtime.ts';
import { isQuestion, type Question } from './questions.ts';
import { isAmount, isTime, type Shape } from './shapes.ts';

export interface ChannelSetup {
  readonly runtime: Pick<Runtime, 'monotonic' | 'setTimer' | 'wall'>;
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

const kinds = Object.freeze({ part: 0, lastPart: 1, confirmation: 2 });

type Reply = { readonly value: unknown; readonly at: number } | NoAnswer;

export class Channel {
  readonly #setup: ChannelSetup;
  readonly #asked = new Map<number, (reply: Reply) => void>();
  #lastId = 0;
  #answering = 0;
  #unsent: Buffer[] = [];
  #isConfirmed = true;
  #received: Buffer[] = [];
  #receivedBytes = 0;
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
    const timer = runtime.setTimer(ms, () => this.#asked.get(id)?.('timeout'));
    const reply = await new Promise<Reply>((resolve) => this.#asked.set(id, resolve));
    timer.cancel();
    this.#asked.delete(id);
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
    this.#receivedBytes += bytes.length - 2;
    if (bytes.length === 2 || this.#receivedBytes > this.#setup.receivedBytesMax) {
      this.#takeReceived();
      return this.#setup.onMalformed();
    }
    this.#received.push(Buffer.from(bytes.subarray(2)));
    this.#setup.send(Uint8Array.of(observerMark, kinds.confirmation));
    if (kind === kinds.lastPart) this.#onMessage(parse(this.#takeReceived()));
  }

  close(why: NoAnswer = 'closed'): void {
    this.#isClosed = true;
    this.#unsent = [];
    for (const resolve of this.#asked.values()) resolve(why);
  }

  #takeReceived(): readonly Buffer[] {
    this.#receivedBytes = 0;
    return this.#received.splice(0);
  }

  #onMessage(message: unknown): void {
    if (!isRecord(message) || !isAmount(message.id)) return this.#setup.onMalformed();
    const { id, question, value, at } = message;
    if (question !== undefined) void this.#answer(id, question);
    else if (value === undefined) this.#asked.get(id)?.('declined');
    else this.#asked.get(id)?.(isTime(at) ? { value, at } : 'malformed');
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

/** An unknown field of a relayed answer can be nested too deeply to encode. */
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
