/**
 * What the conductor of the benchmark asks of its processes, and what they answer.
 */

import type { Place } from './clients/lock-client.ts';

/** The calls by name: what each is given, and what it returns. */
export interface Calls {
  /** Pairs of acquire and release, one after the other. */
  readonly sequential: Call<Span & Keys & Bound, Latencies>;
  /** The same with several pairs at once. */
  readonly inFlight: Call<Span & Keys & Bound & { readonly claims: number }, Latencies>;
  /** So many pairs of fresh keys, one every `everyMs`. */
  readonly paced: Call<Keys & Pace, Latencies>;
  /** Blocks the event loop half of the time. Returns the seconds of processor time for that. */
  readonly block: Call<{ readonly untilMs: number; readonly spanMaxMs: number }, number>;
  /** Opens a port of the relay that leads to `port`, and returns it. */
  readonly relay: Call<{ readonly port: number; readonly holdMs: number }, number>;
  /** Contenders for one key, which hold it for no time. */
  readonly contend: Call<Span & Contention, Grants>;
  /** Takes and keeps one lock; returns when it had it, by the machine's clock. */
  readonly take: Call<{ readonly key: string }, number>;
  /** Creates a peer with `discover`, and waits until it is ready. */
  readonly join: Call<null, null>;
  readonly place: Call<null, Place>;
  /** Seconds of processor time that the process has used so far. */
  readonly cpu: Call<null, number>;
  /** Leaves in an orderly way; the process ends. */
  readonly close: Call<null, null>;
}

interface Call<Order, Answer> {
  readonly order: Order;
  readonly answer: Answer;
}

export type CallName = keyof Calls;
export type OrderOf<Name extends CallName> = Calls[Name]['order'];
export type AnswerOf<Name extends CallName> = Calls[Name]['answer'];

/** From when until when, by the machine's clock, in milliseconds. */
interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

interface Pace {
  readonly fromMs: number;
  readonly everyMs: number;
  readonly count: number;
}

/** After how many it ends early. */
interface Bound {
  readonly pairsMax: number;
}

/** Each key is `prefix` and a number of its own. */
interface Keys {
  readonly prefix: string;
}

interface Contention {
  readonly key: string;
  readonly contenders: number;
}

/** How long each acquire took, in milliseconds; and how long all of it took. */
export interface Latencies {
  readonly acquireMs: Float64Array;
  /** Acquire and release together. */
  readonly pairMs: Float64Array;
  readonly tookMs: number;
}

/** Two times for each grant, in a row: granted and released. */
export type Grants = Float64Array;

/** How many numbers a grant takes among {@link Grants}. */
export const perGrant = 2;

/** The commands of a benchmark process. */
export interface WorkerOrders {
  /** The port of a bare server, or 0 for a client. */
  port(): number;
  call(name: CallName, order: unknown): Promise<Outcome>;
}

/** A failed call is a value, so that the conductor can print its reason and continue. */
export type Outcome =
  | { readonly type: 'answer'; readonly answer: unknown }
  | { readonly type: 'failed'; readonly reason: string };
