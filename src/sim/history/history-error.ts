/** Defines the error for a history that cannot be read or checked. */

import { recognizeAcrossCopies } from '../../peer/api/across-copies.ts';
import { printable } from '../../peer/api/printable.ts';

/**
 * Thrown when a history is invalid. The message shows where the problem is and what was expected.
 */
export class HistoryError extends Error {
  override readonly name = 'HistoryError';
  /** A stable error code. Check this instead of the message, which may change. */
  readonly code = 'ERR_SIM_HISTORY';

  constructor(message: string = '', options?: ErrorOptions) {
    super(printable(message), options);
  }
}

recognizeAcrossCopies({ HistoryError });
