/** Limits the wait for an answer of discovery, which cannot be cancelled. */

import { nodeTimers } from '../runtime/node-timers.ts';

export const answerMsMax = 5_000;

export const late: unique symbol = Symbol('late');

/** The timer does not keep the process alive after its peer has closed. */
export function within<T>(ms: number, answer: Promise<T>): Promise<T | typeof late> {
  return new Promise((resolve, reject) => {
    const timer = nodeTimers.setTimeout(() => resolve(late), ms).unref();
    answer.then(resolve, reject).finally(() => nodeTimers.clearTimeout(timer));
  });
}
