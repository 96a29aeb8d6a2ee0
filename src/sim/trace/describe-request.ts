/** Describes a program's request in one line, for reports and traces. */

import { redact } from '../../peer/api/redact.ts';
import { describeMs, truncate } from '../../peer/api/words.ts';
import type { SeenRequest } from '../world/world.ts';

const labelMax = 160;

/** A request that takes this long to arrive was probably delayed by a fault. */
const lateMs = 200;

export function describeRequest({ delayMs, label }: SeenRequest): string {
  const text = truncate(redact(label).replace(/\s+/g, ' '), labelMax);
  return delayMs < lateMs ? text : `${text} (made ${describeMs(delayMs)} earlier)`;
}
