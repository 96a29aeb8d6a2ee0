/**
 * The resource that the lock of the demo protects. It runs in the main process, which takes no
 * lock. It is also the referee, and checks exclusion itself:
 *
 * - A worker that enters must have a greater token than all workers before it.
 * - A worker that enters while another is inside causes an overlap, unless the other is paused.
 *   A paused process cannot leave.
 * - A paused worker also causes an overlap if it wakes after another has entered, and its lock
 *   still counts as held.
 */

import type { RegisterRequest } from './messages.ts';

/** What the register knows of one process. */
export interface Visitor {
  readonly who: string;
  readonly pid: number;
  entered: number;
  wrote: number;
  refused: number;
}

export class Register {
  readonly visitors: Visitor[] = [];
  /** A line for every enter and leave. */
  readonly log: string[] = [];
  troubleCount = 0;
  /** Ends the log and the judging: after the verdict, the user may steal from a holder. */
  isJudged = false;
  #greatestToken = 0;
  #inside: Visitor | null = null;
  #paused: Visitor | null = null;
  readonly #onTrouble: (what: string) => void;

  constructor(onTrouble: (what: string) => void) {
    this.#onTrouble = onTrouble;
  }

  greet(who: string, pid: number): Visitor {
    const visitor = { who, pid, entered: 0, wrote: 0, refused: 0 };
    this.visitors.push(visitor);
    return visitor;
  }

  /** Carries out the request, or returns `false` if it is refused. */
  answer(visitor: Visitor, request: RegisterRequest): boolean {
    if (request.type === 'enter') return this.#enter(visitor, request.token);
    if (request.type === 'write') return this.#write(visitor, request.token);
    this.#leave(visitor, request.token, request.held);
    return true;
  }

  /** Until this visitor leaves, others may enter. */
  pause(visitor: Visitor): void {
    this.#paused = visitor;
    this.#note(`paused: ${visitor.who}`);
  }

  /** The process is killed, so it cannot leave. */
  vanish(visitor: Visitor): void {
    if (this.#inside !== visitor) return;
    this.#inside = null;
    this.#note(`gone: ${visitor.who} while inside`);
  }

  #enter(visitor: Visitor, token: number): boolean {
    if (token <= this.#greatestToken) {
      this.#trouble(`${visitor.who} used token ${token} after token ${this.#greatestToken}`);
      return false;
    }
    if (this.#inside !== null && this.#inside !== this.#paused)
      this.#trouble(`${visitor.who} acquired the lock while ${this.#inside.who} still held it`);
    this.#greatestToken = token;
    this.#inside = visitor;
    visitor.entered += 1;
    this.#note(`enter: ${visitor.who} token ${token}`);
    return true;
  }

  /** The fence: refuses a token smaller than the greatest that was seen. */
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
      this.#trouble(`${visitor.who} lost the lock but still reported it as held`);
    if (this.#paused === visitor) this.#paused = null;
    this.#note(`${held ? 'leave' : 'leave, lock already lost'}: ${visitor.who} token ${token}`);
  }

  #trouble(what: string): void {
    if (this.isJudged) return;
    this.troubleCount += 1;
    this.#note(`TROUBLE: ${what}`);
    this.#onTrouble(what);
  }

  #note(text: string): void {
    if (!this.isJudged) this.log.push(`${new Date().toISOString()} ${text}\n`);
  }
}
