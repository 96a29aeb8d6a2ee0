/**
 * Finds the user's client for Prometheus: prom-client, or its successor @prometheus-io/client.
 */

import type { Counter, Gauge, Histogram, Registry } from 'prom-client';

/** What lockmesh uses is the same in both packages. */
export interface Client {
  readonly Counter: typeof Counter;
  readonly Gauge: typeof Gauge;
  readonly Histogram: typeof Histogram;
  readonly Registry: typeof Registry;
}

/**
 * Returns the package that made `registry`. A registry of another copy gets the first package.
 *
 * @throws `Error` if neither package loads
 */
export function clientFor(registry: unknown): Client {
  const errors: unknown[] = [];
  let first: Client | undefined;
  for (const client of installedClients(errors)) {
    if (registry instanceof client.Registry) return client;
    first ??= client;
  }
  if (first !== undefined) return first;
  throw new AggregateError(
    errors,
    'Cannot register metrics: neither prom-client nor @prometheus-io/client could be loaded. ' +
      'Install one of them alongside lockmesh',
  );
}

/**
 * The package is CommonJS, so it has `require`. Keep each call literal and in its own `try`: only
 * then a user's bundler includes the installed client, and accepts that the other one is missing.
 */
function* installedClients(errors: unknown[]): Generator<Client> {
  try {
    yield require('prom-client');
  } catch (error) {
    errors.push(error);
  }
  try {
    yield require('@prometheus-io/client');
  } catch (error) {
    errors.push(error);
  }
}
