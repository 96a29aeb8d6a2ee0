/**
 * Loads the application's Prometheus client: prom-client or its successor, @prometheus-io/client.
 */

import type { Counter, Gauge, Histogram, Registry } from 'prom-client';

/** The exports that lockmesh uses, which are the same in both packages. */
export interface Client {
  readonly Counter: typeof Counter;
  readonly Gauge: typeof Gauge;
  readonly Histogram: typeof Histogram;
  readonly Registry: typeof Registry;
}

/**
 * Returns the package that created `registry`. If the registry comes from a different copy of a
 * package, returns the first package that loads.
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
 * Yields each client that loads. lockmesh is built as CommonJS, so `require` is available. Keep
 * each call literal and in its own `try`. Only then does an application's bundler include the
 * installed client and tolerate the missing one.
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
