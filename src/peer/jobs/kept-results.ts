/**
 * Another peer may replace a result that this peer keeps. So the calls that use a kept result also
 * ask the voters about it: frequent calls in the background, and a rare call first (rule 15.9).
 */

import { Table } from '../../protocol/collections/table.ts';
import type { Peeked } from '../../protocol/model/output.ts';
import { wait } from '../runtime/wait.ts';
import type { CallStart, RecordHost } from './record-access.ts';

interface Question extends Pick<CallStart, 'at' | 'wall'> {
  readonly name: string;
  wait: Promise<void> | null;
}

const askAfterMs = 500;

/** With the longest wait, this is the second for which a replaced result may be served. */
const waitAfterMs = 750;

/** The wait has several steps, so that a blocked event loop uses up only one. */
const answerWait = { steps: 5, stepMs: 50 };

export class KeptResults {
  readonly #host: RecordHost;
  /** The last question for each name, the oldest first. */
  readonly #asked = new Table<string, Question>();
  readonly #waiting = new Table<number, () => void>();
  #lastPeek = 0;

  constructor(host: RecordHost) {
    this.#host = host;
  }

  /** @returns what a call must wait for, before it may use this peer's copy. It never rejects */
  check(name: string, start: CallStart): Promise<void> | null {
    const last = this.#asked.get(name);
    // The monotonic clock may stop while a machine is suspended.
    const sinceMs = last ? Math.max(start.at - last.at, start.wall - last.wall) : Infinity;
    if (last && sinceMs < askAfterMs) return last.wait;
    const [peek, question] = [++this.#lastPeek, this.noteRead(name, start)];
    if (sinceMs >= waitAfterMs || last?.wait) question.wait = this.#untilAnswer(peek, question);
    this.#host.core.driver.tell({ type: 'peek', peek, name });
    return question.wait;
  }

  noteRead(name: string, { at, wall }: CallStart): Question {
    const asked = this.#asked;
    for (let it = asked.firstValue(); it && at - it.at >= waitAfterMs; it = asked.firstValue()) {
      asked.delete(it.name);
    }
    const question = { name, at, wall, wait: null };
    asked.delete(name);
    asked.set(name, question);
    return question;
  }

  onPeeked({ peek }: Peeked): void {
    this.#waiting.get(peek)?.();
  }

  async #untilAnswer(peek: number, question: Question): Promise<void> {
    const { life, runtime } = this.#host;
    for (let step = 0; step < answerWait.steps && life.state !== 'closed'; step++) {
      const isAnswered = await wait({ runtime, ms: answerWait.stepMs }, (resolve) => {
        this.#waiting.set(peek, () => resolve(true));
        return () => this.#waiting.delete(peek);
      });
      if (isAnswered) break;
    }
    question.wait = null;
  }
}
