/** Peers and observers on a manual clock. */

import { vi } from 'vitest';
import type { PeerOptions } from '../../src/peer/api/options.ts';
import type { Observer } from '../../src/tools/observer/observer.ts';
import { RemoteObserver } from '../../src/tools/observer/remote-observer.ts';
import { urlOf } from './manual-network.ts';
import { type Mesh, meshOf, type Place, type World } from './world.ts';

export const observable = { isObservable: true };

/** Waits for a call without moving the clock. */
export async function answered<T>(world: World, call: Promise<T>): Promise<T> {
  const onSettled = vi.fn();
  call.then(onSettled, onSettled);
  while (onSettled.mock.calls.length === 0) await world.settle();
  return await call;
}

/** An observer on the machine `o`, connected to `a`. */
export function observerIn(world: World): Promise<Observer> {
  const setup = { urls: [urlOf('a')], runtime: world.runtime('o'), secrets: [], timeoutMs: 4_000 };
  return world.run(RemoteObserver.open(setup));
}

export async function observedMesh<const Ids extends readonly string[]>(
  ids: Ids,
  options: PeerOptions = {},
  place: Place = {},
): Promise<Mesh<Ids> & { readonly observer: Observer }> {
  // With a desired configuration, a single voter would first wait for other peers (rule 16.6).
  const hasUniqueIds = ids.length === 1;
  const mesh = await meshOf(ids, options, { ...observable, hasUniqueIds, ...place });
  const observer = await observerIn(mesh.world);
  // The first question makes each peer load its code, which takes real time.
  await answered(mesh.world, observer.report());
  return { ...mesh, observer };
}
