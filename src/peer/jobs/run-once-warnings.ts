/** Builds the warnings about `runOnce` results. */

import type { PeerWarning } from '../api/events.ts';
import { messageOf } from '../api/thrown-values.ts';
import { describeNames, truncate } from '../api/words.ts';

export function unsharedWarning(name: string, cause: unknown): PeerWarning {
  const message =
    `Cannot share the result of ${describeNames([name])}: ${messageOf(cause)}. Only callers on ` +
    'this instance receive the result. Later callers will either receive a previously shared ' +
    'result or run the work again.';
  return { type: 'run-once', message, cause };
}

export function hiddenWarning(name: string, path: string): PeerWarning {
  const cause = new Error(`${truncate(path, 200)} is a non-enumerable or symbol-keyed property`);
  const message =
    `Cannot share the full result of ${describeNames([name])}: ${cause.message}. Only callers ` +
    'that were already waiting on this instance will receive that property. Return plain data ' +
    'from the work function.';
  return { type: 'run-once', message, cause };
}

export function resultRoomWarning(load: number): PeerWarning {
  const message =
    `This peer has used ${Math.floor(100 * load)}% of its storage for runOnce results. When ` +
    'the storage is full, calls with new names will fail or repeat their work. Each result stays ' +
    'for its "keep" time plus one lease period. To free up space, use fewer distinct runOnce ' +
    'names, smaller results or a lower "keep". To add space, raise limits.recordsMax and ' +
    'limits.recordBytesMax (results can use up to half of each limit).';
  return { type: 'run-once', message };
}
