/**
 * Implements the register, the store that the demo's lock protects. It runs in the main process,
 * which takes no lock, and checks mutual exclusion independently. A worker is *inside* between its
 * `enter` and `leave` requests.
 *
 * - A worker that enters must have a greater token than all workers before it.
 * - Entering while a different worker is inside is an overlap, unless that worker is paused and
 *   therefore cannot leave.
 * - It is also an overlap if a paused worker resumes after a different one has entered, and still
 *   reports its lock as held.
 */

import type { RegisterRequest } from './messages.ts';

/** A worker and its request counts. */
export interface Visitor {
  readonly who: string;
  readonly pid: number;
  entered: number;
  wrote: number;
  refused: number;
}

export class Register {
  readonly visitors: Visitor[] = [];
  /** The access log, with a line for every enter and leave. */
  readonly log: string[] = [];
  violationCount = 0;
  /** Whether the result is final. Logging and checks then stop, since the user may steal locks. */
  isFinal = false;
  #greatestToken = 0;
  #inside: Visitor | null = null;
  #paused: Visitor | null = null;
  readonly #onViolation: (what: string) => void;

  constructor(onViolation: (what: string) => void) {
    this.#onViolation = onViolation;
  }

  addVisitor(who: string, pid: number): Visitor {
    const visitor = { who, pid, entered: 0, wrote: 0, refused: 0 };
    this.visitors.push(visitor);
    return visitor;
  }

  /** Handles a request, and returns whether it was accepted. */
  answer(visitor: Visitor, request: RegisterRequest): boolean {
    if (request.type === 'enter') return this.#enter(visitor, request.token);
    if (request.type === 'write') return this.#write(visitor, request.token);
    this.#leave(visitor, request.token, request.held);
    return true;
  }

  /** Marks the worker as paused, which allows others to enter until it leaves. */
  pause(visitor: Visitor): void {
    this.#paused = visitor;
    this.#note(`paused: ${visitor.who}`);
  }

  /** Removes a worker that is being killed, and so cannot send `leave`. */
  markKilled(visitor: Visitor): void {
    if (this.#inside !== visitor) return;
    this.#inside = null;
    this.#note(`gone: ${visitor.who} while inside`);
  }

  #enter(visitor: Visitor, token: number): boolean {
    if (token <= this.#greatestToken) {
      this.#reportViolation(
        `${visitor.who} used token ${token} after token ${this.#greatestToken}`,
      );
      return false;
    }
    if (this.#inside !== null && this.#inside !== this.#paused)
      this.#reportViolation(
        `${visitor.who} acquired the lock while ${this.#inside.who} still held it`,
      );
    this.#greatestToken = token;
    this.#inside = visitor;
    visitor.entered += 1;
    this.#note(`enter: ${visitor.who} token ${token}`);
    return true;
  }

  /** Applies fencing: rejects a write whose token is lower than the highest token seen. */
  #write(visitor: Visitor, token: number): boolean {
    if (token < this.#greatestToken) {
      visitor.refused += 1;
      this.#note(`refused write: ${visitor.who} token ${token}`);
      return false;
    }
    visitor.wrote += 1;
    return true;
  }

  #leave(visitor: Visitor, token: number, held: boolean): void {
    if (this.#inside === visitor) this.#inside = null;
    else if (this.#paused === visitor && held)
      this.#reportViolation(`${visitor.who} lost the lock but still reported it as held`);
    if (this.#paused === visitor) this.#paused = null;
    this.#note(`${held ? 'leave' : 'leave, lock already lost'}: ${visitor.who} token ${token}`);
  }

  #reportViolation(what: string): void {
    if (this.isFinal) return;
    this.violationCount += 1;
    this.#note(`TROUBLE: ${what}`);
    this.#onViolation(what);
  }

  #note(text: string): void {
    if (!this.isFinal) this.log.push(`${new Date().toISOString()} ${text}\n`);
  }
}
