/** Interval timers and cron schedulers that call a singleton without a due time (rule 15.4). */

import { test } from 'vitest';
import { intervalCases } from './interval-cases.ts';

test.each(Object.entries(intervalCases))('%s', (_, run) => run());
