/** One process of alone.ts. It prints its figures as JSON. */

import { isInstalled, load } from '../clients/packages.ts';

interface AsyncMutex {
  readonly Mutex: new () => { acquire(): Promise<() => void> };
}

const startedMs = performance.now();
const { createPeer } = await import('lockmesh');
const importedMs = performance.now();
const peer = await createPeer({ linger: 60_000 });
const first = await peer.acquire('name');
const figures: Record<string, number> = {
  importMs: importedMs - startedMs,
  firstLockMs: performance.now() - importedMs,
};
await first.release();

figures.cachedPerS = await perSecond(async () => void (await peer.acquire('name')).release());
await peer.close();
if (isInstalled('async-mutex')) {
  const mutex = new (await load<AsyncMutex>('async-mutex')).Mutex();
  figures.mutexPerS = await perSecond(async () => (await mutex.acquire())());
}
console.log(JSON.stringify(figures));

async function perSecond(pair: () => Promise<void>): Promise<number> {
  const count = 200_000;
  for (let left = count / 2; left > 0; left -= 1) await pair();
  const fromMs = performance.now();
  for (let left = count; left > 0; left -= 1) await pair();
  return (count / (performance.now() - fromMs)) * 1_000;
}
