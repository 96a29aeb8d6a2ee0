/**
 * Why fencing is needed: a holder loses its lock, does not notice, and writes late. The store
 * refuses the write, because it has seen a greater token. A lock alone cannot prevent that write.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { createPeer, type Lock } from 'lockmesh';

/**
 * A safe store keeps the greatest token with the value. In SQL, check the row count of
 * `UPDATE stock SET value = $1, token = $2 WHERE id = $3 AND (token IS NULL OR token <= $2)`.
 */
class FencedStore {
  value = 'nothing';
  #token = 0;

  write(value: string, token: number): boolean {
    if (token < this.#token) return false;
    this.#token = token;
    this.value = value;
    return true;
  }
}

const store = new FencedStore();
const peer = await createPeer();

// The first holder may hold the lock for 100 ms. It works for longer, and does not check the lock.
const first = await peer.acquire('stock', { maxHold: 100 });
first.signal.addEventListener('abort', () =>
  console.log(`the signal of first aborts: ${codeOf(first)}`),
);
const lateWrite = sleep(300).then(() => store.write('written late, by the first', first.token));

// The second holder is granted as soon as the first has lost its lock.
{
  await using second = await peer.acquire('stock', { timeout: 5_000 });
  console.log(`second has the greater token: ${second.token > first.token}`);
  console.log(`second writes: ${store.write('written by the second', second.token)}`);
}

console.log(`first still holds: ${first.held}`);
console.log(`first writes late: ${await lateWrite}`);
console.log(`the store has: ${store.value}`);

// A careful holder checks its lock before each step, or passes `signal` to its work.
try {
  first.throwIfLost();
} catch {
  console.log('first.throwIfLost() throws');
}
await peer.close();

function codeOf(lock: Lock): unknown {
  const { reason } = lock.signal;
  return reason instanceof Error && 'code' in reason ? reason.code : reason;
}
