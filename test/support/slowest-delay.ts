/** Bounds the message delay of a simulated network, for tests with a time limit. */

import { delayUs, type Latency } from '../../src/sim/world/latency.ts';

/** Returns the longest possible message delay. */
export function slowestMs(latency: Latency): number {
  // An exponential delay is longest for a draw near 0, and a uniform or log-normal one near 2^32.
  const draws = [0, 0x0010_0000, 0xffff_ffff];
  return Math.max(...draws.map((draw) => delayUs(latency, draw))) / 1_000;
}
