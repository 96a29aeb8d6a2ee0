/**
 * What a suite runs on.
 */

import type { Children } from './children.ts';

export interface Stage {
  /** All that it starts: it ends with the run. */
  readonly children: Children;
  /** Prints a line. */
  readonly say: (line: string) => void;
}
