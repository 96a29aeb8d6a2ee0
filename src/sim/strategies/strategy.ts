/**
 * A way to choose what goes wrong, and when.
 */

import type { FaultStep } from '../fault-steps.ts';
import type { Menu } from '../menu.ts';
import type { Scene } from '../scene.ts';

export type Strategy = (scene: Scene, menu: Menu) => readonly FaultStep[];
