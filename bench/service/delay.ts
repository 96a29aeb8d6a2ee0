/**
 * A delay of 1 ms each way, by a relay. The relay's own work takes time too, so the delay is
 * measured, and the relay holds the data only for the rest.
 */

import type { Children } from '../children.ts';
import { freshPrefix, spanOf } from '../measures/span.ts';
import type { Route } from '../ports.ts';
import { quantile } from '../statistics.ts';
import { startProcess, type WorkerProcess } from '../worker-process.ts';
import { everyMs } from './paced.ts';

const oneWayMs = 1;
const warmUpMs = 500;

export interface DelayFigures {
  /** The median round trip of a bare message, without the relay. */
  readonly directMs: number;
  /** The same through the relay. */
  readonly relayedMs: number;
}

export interface Delay {
  readonly route: Route;
  /** Adjusts the routes that are opened later, by so many round trips. Then measures as many. */
  readonly calibrate: (trips: number) => Promise<DelayFigures>;
}

/** One relay serves all systems and rounds, so that its own code is optimised. */
export async function startDelay(children: Children): Promise<Delay> {
  const [relay, echo] = await Promise.all([
    startProcess({ type: 'relay-server' }, children),
    startProcess({ type: 'echo-server' }, children),
  ]);
  let holdMs = oneWayMs;
  const route: Route = (port) => relay.call('relay', { port, holdMs });
  const dial = (port: number): Promise<WorkerProcess> =>
    startProcess({ type: 'floor', ports: [port], releases: false }, children);
  const measure = async (trips: number): Promise<DelayFigures> => {
    const clients = await Promise.all([dial(echo.port), route(echo.port).then(dial)]);
    const { fromMs } = spanOf(0);
    const [directMs = Number.NaN, relayedMs = Number.NaN] = await Promise.all(
      clients.map(async (client, at) => {
        const order = { fromMs: fromMs + (at * everyMs) / 2, everyMs, count: trips, prefix: '' };
        return quantile((await client.call('paced', order)).acquireMs, 0.5);
      }),
    );
    await Promise.all(clients.map((client) => client.close()));
    return { directMs, relayedMs };
  };

  const warmer = await dial(await relay.call('relay', { port: echo.port, holdMs: 0 }));
  const load = { claims: 16, pairsMax: Number.POSITIVE_INFINITY, prefix: freshPrefix() };
  await warmer.call('inFlight', { ...spanOf(warmUpMs), ...load });
  await warmer.close();
  return {
    route,
    calibrate: async (trips) => {
      holdMs = correctedHoldMs(holdMs, await measure(trips));
      return measure(trips);
    },
  };
}

/** The hold that adds 1 ms each way, if `holdMs` gave these round trips. */
export function correctedHoldMs(holdMs: number, { directMs, relayedMs }: DelayFigures): number {
  const excessMs = (relayedMs - directMs) / 2 - oneWayMs;
  return Math.min(oneWayMs, Math.max(0, holdMs - excessMs));
}
