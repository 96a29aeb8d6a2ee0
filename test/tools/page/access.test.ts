/** A dashboard without a password trusts local requests only on its own server. */

import { test } from 'vitest';
import { accessCases } from './access-cases.ts';

test.each(Object.entries(accessCases))('%s', (_, run) => run());
