/** The sizes of the meshes in the two scale suites. */

import { isFull } from './settings.ts';

/** `lease` is for real processes, which need longer for a larger mesh. */
type Sizes = Record<'voters' | 'members' | 'held' | 'waiters' | 'names' | 'lease', number>;

export const sizes: Sizes = isFull
  ? { voters: 32, members: 200, held: 100_000, waiters: 10_000, names: 1e6, lease: 10_000 }
  : { voters: 12, members: 30, held: 1_000, waiters: 1_000, names: 3_000, lease: 3_000 };
