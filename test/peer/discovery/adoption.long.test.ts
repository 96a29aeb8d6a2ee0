/** A vanished holder's locks use up no limit, and do not stall the voters that adopt them. */

import { test } from 'vitest';
import { adoptionCases } from './adoption-cases.ts';

test.each(Object.entries(adoptionCases))('%s', (_, run) => run());
