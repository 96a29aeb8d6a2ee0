/** Runs the cases of singletons whose mesh is replaced. */

import { test } from 'vitest';
import { singletonRestartCases } from './singleton-restart-cases.ts';

test.each(Object.entries(singletonRestartCases))('%s', (_, run) => run());
