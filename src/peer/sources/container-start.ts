/** Reads the start time of this process's container, on the host's wall clock (rule 13.19). */

import { readProc } from './system-files.ts';

/** Length of a clock tick in /proc, which is the same on all Linux platforms. */
const tickMs = 10;

/**
 * Returns the start time of PID 1, which starts with the container and may be npm or a shell.
 *
 * @returns a time before this container's start if containers share a PID namespace, or -Infinity
 * if /proc has no value
 */
export function containerStart(wall: number): number {
  // The start time is field 22. Skip the program name in parentheses, which may contain spaces.
  const ticks = Number(readProc('1/stat').split(') ').at(-1)?.split(' ')[19]);
  const ageMs = 1_000 * Number.parseFloat(readProc('uptime')) - ticks * tickMs;
  return ticks > 0 && ageMs >= 0 ? wall - ageMs - tickMs : -Infinity;
}
