/** Jobs that are due together, on the manual clock. */

import { test } from 'vitest';
import { batchCases } from './batch-cases.ts';

test.each(Object.entries(batchCases))('%s', (_, play) => play());
