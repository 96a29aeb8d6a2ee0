/** Builds the abort reasons for work that has finished, but may have left tasks running. */

import { describeNames } from '../api/words.ts';

export function workReturned(names: readonly string[]): DOMException {
  return new DOMException(`The work function for ${describeNames(names)} returned`, 'AbortError');
}

export function workThrew(names: readonly string[], error: unknown): DOMException {
  const message = `The work function for ${describeNames(names)} threw an error`;
  const reason = new DOMException(message, 'AbortError');
  // The `DOMException` of jsdom and happy-dom has no `cause` option.
  Object.defineProperty(reason, 'cause', { value: error, configurable: true, writable: true });
  return reason;
}
