/** When the container of this process started, by the wall clock of its node (rule 13.19). */

import { readProc } from './system-files.ts';

/** Linux reports times in these units on all its platforms. */
const tickMs = 10;

/**
 * A container starts with its process 1, which may be npm or a shell.
 *
 * @returns an earlier time if containers share their processes; -Infinity if /proc does not say
 */
export function containerStart(wall: number): number {
  // The name of the program stands in brackets, and may have spaces. The start is field 22.
  const ticks = Number(readProc('1/stat').split(') ').at(-1)?.split(' ')[19]);
  const ageMs = 1_000 * Number.parseFloat(readProc('uptime')) - ticks * tickMs;
  return ticks > 0 && ageMs >= 0 ? wall - ageMs - tickMs : -Infinity;
}
