/** All stories for Windows, by name. */

import { badInput } from './bad-input.ts';
import { ends, type Stories } from './ends.ts';
import { programs } from './programs.ts';
import { survivors } from './survivors.ts';

export const stories: Stories = { ...badInput, ...ends, ...survivors, ...programs };
