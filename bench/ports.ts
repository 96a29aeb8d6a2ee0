/**
 * Free ports on loopback.
 */

import { setTimeout as sleep } from 'node:timers/promises';

export { freePorts } from '../examples/service/free-ports.ts';

/** From the port of a server to the port that its clients dial. */
export type Route = (port: number) => Promise<number>;

export const direct: Route = async (port) => port;

/** Asks again and again until `isReady`; an error after `withinMs`. */
export async function untilReady(
  what: string,
  isReady: () => Promise<boolean>,
  withinMs = 20_000,
): Promise<void> {
  const endMs = performance.now() + withinMs;
  while (!(await isReady())) {
    if (performance.now() > endMs) throw new Error(`${what} was not ready within ${withinMs} ms`);
    await sleep(50);
  }
}
