/** A default run starts after a bootstrap, unless the lost voters may have started it. */

import { test } from 'vitest';
import { lostVoterCases } from './lost-voter-cases.ts';

test.each(Object.entries(lostVoterCases))('%s', (_, run) => run());
