/** A schedule's recent runs, in its record and in its file (rule 15.39). */

import { test } from 'vitest';
import { recentRunCases } from './recent-run-cases.ts';

test.each(Object.entries(recentRunCases))('%s', (_, play) => play());
