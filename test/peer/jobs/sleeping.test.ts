/** Schedules that are far from their due time. */

import { test } from 'vitest';
import { sleepingCases } from './sleeping-cases.ts';

test.each(Object.entries(sleepingCases))('%s', (_, run) => run());
