/** Schedules that a rule of the founding exists for, and that chance rarely draws. */

import type { DeployedStory } from './deployed-run.ts';

export const storiesOfFounding: Readonly<Record<string, DeployedStory>> = {};
