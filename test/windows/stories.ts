/** All stories for Windows, by name. */

import { badInput } from './bad-input.ts';
import { ends, type Stories } from './ends.ts';
import { programs } from './programs.ts';

export const stories: Stories = { ...badInput, ...ends, ...programs };
