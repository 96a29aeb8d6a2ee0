/**
 * The loops of the suite permits. They run in the process of the client.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Grants, OrderOf, Wanted } from '../calls.ts';
import type { Held, LockClient } from '../clients/lock-client.ts';
import { clockMs } from '../clock.ts';

/** Acquires and releases, one call after the other. */
export async function runSeries(client: LockClient, order: OrderOf<'series'>): Promise<null> {
  for (let left = order.count; left > 0; left -= 1) {
    const held = await acquire(client, order);
    await held.release();
  }
  return null;
}

/** Makes all calls at once. Each lock has its own name, and all permits are of one semaphore. */
export function runBurst(
  client: LockClient,
  { key, permits, count }: OrderOf<'burst'>,
): Promise<readonly Held[]> {
  const keyOf = (at: number): string => (permits === null ? `${key}:${process.pid}:${at}` : key);
  const calls = Array.from({ length: count }, (_, at) =>
    acquire(client, { key: keyOf(at), permits }),
  );
  return Promise.all(calls);
}

/** Each caller takes a permit, works, releases the permit, and calls again at once. */
export async function runCallers(client: LockClient, order: OrderOf<'work'>): Promise<Grants> {
  const { fromMs, untilMs, callers, workMs } = order;
  await sleep(Math.max(0, fromMs - clockMs()));
  const grants: number[] = [];
  const call = async (): Promise<void> => {
    for (let askedMs = clockMs(); askedMs < untilMs; askedMs = clockMs()) {
      const permit = await acquire(client, order);
      const hadMs = clockMs();
      await sleep(workMs);
      grants.push(askedMs, hadMs, clockMs());
      await permit.release();
    }
  };
  await Promise.all(Array.from({ length: callers }, call));
  return Float64Array.from(grants);
}

function acquire(client: LockClient, { key, permits }: Wanted): Promise<Held> {
  if (permits === null) return client.acquire(key);
  if (client.acquirePermit === undefined) throw new Error('This client has no semaphores');
  return client.acquirePermit(key, permits);
}
